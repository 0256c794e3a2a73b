at: 1799145857
members:
- pve1
- pve2
guests: {}
maintenance: []
token: ec2b121827f94c3e0bb122b36abca661
disk: nvme0n1
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:44:15.689+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:44:15.858+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:44:16.039+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:V+lkJvv4hGuRTCzmjhvnkwb2gDaNI5XpVQwChecUlLs of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:44:16.043+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:NtSZ2dE0EcENu1HSbO6+/9j7PRQLoKjF3CLTFSiDLiI of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:44:16.395+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:44:16.656+00:00','wipe.started','info','disk erasure started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:44:16.684+00:00','host.power','info','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:44:16.758+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: live system',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-05T10:44:16.777+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-05T10:44:16.810+00:00','boot.live_system','info','downloaded the live system: 43.7 KiB',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-05T10:44:16.923+00:00','wipe.machine','info','the machine runs the live system: NUC13ANHi5, serial G6AN000103 / BTAN000103, UUID 9f1c2b00-5d3a-4c86-9be1-020000000103; disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-05T10:44:16.923+00:00','wipe.undecided','warning','pve3 has disks that are not confirmed yet: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103). Select the disks to erase on the page of the operation. Nothing is erased until then',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-05T10:44:16.991+00:00','wipe.decided','info','token environment selected /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-05T10:44:17.055+00:00','host.erased','info','the machine was told to erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,'registered','registered','');
  INSERT INTO "activity" VALUES(15,'2027-01-05T10:44:17.087+00:00','wipe.disk','info','erasing /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103): overwrite',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "boot_loaders" VALUES(1,'02:00:00:00:01:03','{"secure_boot": null, "is_current": false, "used": [], "is_loading": false, "stalled": [], "working_build": "", "live_attempt": {"operation_id": 1, "image": "90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931", "is_stuck": true, "skipped_in": null}, "refusal": null}');
  INSERT INTO "cluster_certificates" VALUES('BB:2B:81:29:B9:09:E0:6E:AB:13:05:BE:F6:81:14:9A:22:9E:F5:5F:96:11:65:D3:CD:F6:F0:FC:D4:00:95:28');
  INSERT INTO "cluster_certificates" VALUES('E8:D8:60:15:A0:9C:5B:C8:E6:C6:88:B1:A8:74:49:DB:39:2F:CF:8F:9C:98:81:CD:59:8F:95:61:DE:46:6D:32');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','E8:D8:60:15:A0:9C:5B:C8:E6:C6:88:B1:A8:74:49:DB:39:2F:CF:8F:9C:98:81:CD:59:8F:95:61:DE:46:6D:32','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPUZoqumNTvtj0gnIY4RtPkN6PTDjVWvAN0/9Cc8cbLc"]','2027-01-05T10:44:15.954+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','BB:2B:81:29:B9:09:E0:6E:AB:13:05:BE:F6:81:14:9A:22:9E:F5:5F:96:11:65:D3:CD:F6:F0:FC:D4:00:95:28','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDoHitI9MzS81auArcP0OtDzrtTDDXqFlzhQ1C9ECFkY"]','2027-01-05T10:44:15.954+00:00');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:44:15.749+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:44:15.749+00:00','2027-01-05T10:44:15.750+00:00','2027-01-05T10:44:15.750+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:44:15.745+00:00','2027-01-05T10:44:15.745+00:00','2027-01-05T10:44:15.745+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:44:15.749+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:44:15.749+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:44:15.749+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:44:15.749+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:44:15.750+00:00','2027-01-05T10:44:15.775+00:00','2027-01-05T10:44:15.775+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:44:15.749+00:00','2027-01-05T10:44:15.774+00:00','2027-01-05T10:44:15.774+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:44:15.750+00:00','2027-01-05T10:44:15.775+00:00','2027-01-05T10:44:15.775+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:44:15.749+00:00','2027-01-05T10:44:15.775+00:00','2027-01-05T10:44:15.775+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:44:16.395+00:00','2027-01-05T10:44:16.395+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:44:15.858+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-05T10:44:16.656+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:44:16.276+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:44:16.316+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2027-01-05T10:44:16.656+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'AA1E7644D5DD56E2',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sign_in_links" VALUES(X'02D680C029241F791CA248BCABDDD4EB2CFDE038F0E6B2F6B3826280541622FC','2027-01-05T10:44:15.762+00:00','2027-01-06T10:44:15.762+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'boot_live','Boot the live system','live',1,'2027-01-05T10:44:16.656+00:00','2027-01-05T10:44:16.938+00:00','done','',6,0,0);
  INSERT INTO "steps" VALUES(1,1,'confirm_disks','Verify machine and disks','live',1,'2027-01-05T10:44:16.938+00:00','2027-01-05T10:44:17.068+00:00','done','',12,0,0);
  INSERT INTO "steps" VALUES(1,2,'erase','Erase the disks','erase',1,'2027-01-05T10:44:17.068+00:00',NULL,NULL,'',14,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:44:15.689+00:00','2027-01-05T10:44:15.774+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [{"names": ["S6B0NX000103", "eui.0025380001030001"], "device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "size": 1000204886016, "usb": false, "state": "erasing", "percent": 10, "method": "overwrite", "detail": "", "started_at": "2027-01-05T10:44:17.087+00:00", "ended_at": null}], "offered_at": "2027-01-05T10:44:16.656+00:00", "offered_until": "2027-01-05T11:29:16.656+00:00", "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "eth0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "eth1", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}, "boot": "0de6df7c-12db-4278-88f7-5da6ff56db30", "ordered_at": "2027-01-05T10:44:17.055+00:00", "heard_at": "2027-01-05T10:44:17.087+00:00", "interrupted": false, "provd": "0.10.0"}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',15);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
