at: 1798630644
members:
- pve1
- pve2
guests: {}
maintenance: []
token: ec2b121827f94c3e0bb122b36abca661
disk: nvme0n1
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-30T11:37:22.636+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2026-12-30T11:37:22.885+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2026-12-30T11:37:23.102+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:2YEYiPHiw3DJAK9iaxVdhMPiie3y3flP5V4UtemXlfc of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2026-12-30T11:37:23.105+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:zjbvchWpyE8QuNMnKdHnFoneVkaWFb8KzwNxEOsKYNc of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2026-12-30T11:37:23.579+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2026-12-30T11:37:23.917+00:00','wipe.started','info','disk erasure started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2026-12-30T11:37:23.994+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2026-12-30T11:37:24.070+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: live system',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2026-12-30T11:37:24.119+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2026-12-30T11:37:24.193+00:00','boot.live_system','info','downloaded the live system: 41.1 KiB',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2026-12-30T11:37:24.338+00:00','wipe.machine','info','the machine runs the live system: NUC13ANHi5, serial G6AN000103 / BTAN000103, UUID 9f1c2b00-5d3a-4c86-9be1-020000000103; disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2026-12-30T11:37:24.338+00:00','wipe.undecided','warning','pve3 has disks that are not confirmed yet: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103). Select the disks to erase on the page of the operation. Nothing is erased until then',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2026-12-30T11:37:24.397+00:00','wipe.decided','info','token environment selected /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2026-12-30T11:37:24.502+00:00','host.erased','info','the machine was told to erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,'registered','registered','');
  INSERT INTO "activity" VALUES(15,'2026-12-30T11:37:24.543+00:00','wipe.disk','info','erasing /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103): overwrite',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('E7:73:79:41:D2:50:56:50:50:52:A0:C1:BE:CE:DB:44:B5:A1:BA:7D:F0:F0:E5:A3:4D:81:AB:15:D9:62:8F:E4');
  INSERT INTO "cluster_certificates" VALUES('88:78:E0:8B:E6:5E:88:64:48:6B:25:F8:E4:A0:FB:81:CF:64:CF:67:F3:49:04:EC:0C:B1:4E:E8:8A:6A:8F:3A');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','88:78:E0:8B:E6:5E:88:64:48:6B:25:F8:E4:A0:FB:81:CF:64:CF:67:F3:49:04:EC:0C:B1:4E:E8:8A:6A:8F:3A','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINt5+4zYrCxOgcdizM/GgAHhwBGT9iDYmcJX5FUtn6cB"]','2026-12-30T11:37:23.011+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','E7:73:79:41:D2:50:56:50:50:52:A0:C1:BE:CE:DB:44:B5:A1:BA:7D:F0:F0:E5:A3:4D:81:AB:15:D9:62:8F:E4','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILUnygW11RJPpt+pZM2q+LzunMvO/bGM4PW6Yikess4y"]','2026-12-30T11:37:23.011+00:00');
  INSERT INTO "duties" VALUES('update_news','','2026-12-30T11:37:22.740+00:00','2026-12-30T11:37:22.740+00:00','2026-12-30T11:37:22.740+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2026-12-30T11:37:22.752+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2026-12-30T11:37:22.751+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2026-12-30T11:37:22.752+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2026-12-30T11:37:22.752+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2026-12-30T11:37:22.752+00:00','2026-12-30T11:37:22.754+00:00','2026-12-30T11:37:22.754+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2026-12-30T11:37:22.751+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2026-12-30T11:37:22.752+00:00','2026-12-30T11:37:22.794+00:00','2026-12-30T11:37:22.794+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2026-12-30T11:37:22.754+00:00','2026-12-30T11:37:22.792+00:00','2026-12-30T11:37:22.792+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2026-12-30T11:37:22.752+00:00','2026-12-30T11:37:22.794+00:00','2026-12-30T11:37:22.794+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2026-12-30T11:37:22.754+00:00','2026-12-30T11:37:22.792+00:00','2026-12-30T11:37:22.792+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-30T11:37:23.579+00:00','2026-12-30T11:37:23.579+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-30T11:37:22.885+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-30T11:37:23.917+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-30T11:37:23.540+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-30T11:37:23.577+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2026-12-30T11:37:23.917+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'E29B9C702BC40459',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sign_in_links" VALUES(X'FFECF808F239A22E83DC40A153CE407B07015C2BB4F57B277B0DF9E23DD1255A','2026-12-30T11:37:22.759+00:00','2026-12-31T11:37:22.759+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'boot_live','Boot the live system','live',1,'2026-12-30T11:37:23.917+00:00','2026-12-30T11:37:24.358+00:00','done','',6,0);
  INSERT INTO "steps" VALUES(1,1,'confirm_disks','Verify machine and disks','live',1,'2026-12-30T11:37:24.358+00:00','2026-12-30T11:37:24.515+00:00','done','',12,0);
  INSERT INTO "steps" VALUES(1,2,'erase','Erase the disks','erase',1,'2026-12-30T11:37:24.515+00:00',NULL,NULL,'',14,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'37A93A1E5B87FDF7429D4B8883F7230873ED2B246EB2FFED596310F74FC22329','2026-12-30T11:37:22.636+00:00','2026-12-30T11:37:22.787+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [{"names": ["S6B0NX000103", "eui.0025380001030001"], "device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "size": 1000204886016, "usb": false, "state": "erasing", "percent": 10, "method": "overwrite", "detail": "", "started_at": "2026-12-30T11:37:24.544+00:00", "ended_at": null}], "offered_at": "2026-12-30T11:37:23.917+00:00", "offered_until": "2026-12-30T12:22:23.917+00:00", "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "eth0", "mac": "02:00:00:00:01:03"}, {"name": "eth1", "mac": "12:00:00:00:01:03"}], "disks": []}, "boot": "db348525-cb86-4d0d-ba3c-2b67c326d7ef", "ordered_at": "2026-12-30T11:37:24.502+00:00", "heard_at": "2026-12-30T11:37:24.544+00:00", "interrupted": false, "provd": "0.7.0"}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',15);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
