at: 1799491777
members:
- pve1
- pve2
guests: {}
maintenance: []
token: ec2b121827f94c3e0bb122b36abca661
disk: nvme0n1
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:49:35.140+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:49:35.489+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:49:35.806+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:4AYFZOJCR6ns0ZEkTQkR5b2/4cKFIJdzIv4Q/aaDOsg of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:49:35.827+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Q9ahaSKYhJ4VJI/H9xAlufN6xBE+e4VDbWpAn4pS/Jw of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:49:36.357+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:49:36.805+00:00','wipe.started','info','disk erasure started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:49:36.867+00:00','host.power','warning','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:49:36.973+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: live system',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:49:37.012+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:49:37.059+00:00','boot.live_system','info','downloaded the live system: 45.9 KiB',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:49:37.302+00:00','wipe.machine','info','the machine runs the live system: NUC13ANHi5, serial G6AN000103 / BTAN000103, UUID 9f1c2b00-5d3a-4c86-9be1-020000000103; disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-09T10:49:37.302+00:00','wipe.undecided','warning','pve3 has disks that are not confirmed yet: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103). Select the disks to erase on the page of the operation. Nothing is erased until then',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-09T10:49:37.377+00:00','wipe.decided','info','token environment selected /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-09T10:49:37.527+00:00','host.erased','info','the machine was told to erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,'registered','registered','');
  INSERT INTO "activity" VALUES(15,'2027-01-09T10:49:37.586+00:00','wipe.disk','info','erasing /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103): overwrite',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "boot_loaders" VALUES(1,'02:00:00:00:01:03','{"secure_boot": null, "is_current": false, "used": [], "is_loading": false, "stalled": [], "working_build": "", "live_attempt": {"operation_id": 1, "image": "90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931", "is_stuck": true, "skipped_in": null}, "refusal": null, "hardware": {"processor": "", "firmware": "", "memory_mib": null, "driver": ""}}');
  INSERT INTO "cluster_certificates" VALUES('01:BF:F3:24:BF:BA:32:29:59:3B:07:A6:E4:0B:94:DA:23:18:57:1E:30:4B:98:3B:A0:3D:B3:5E:9C:6B:A5:5C');
  INSERT INTO "cluster_certificates" VALUES('5A:77:EA:39:6C:70:49:02:08:1B:DA:EB:F3:64:28:DC:1A:D4:7F:AC:27:BE:7E:EC:E5:CA:34:73:6A:7E:53:82');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','5A:77:EA:39:6C:70:49:02:08:1B:DA:EB:F3:64:28:DC:1A:D4:7F:AC:27:BE:7E:EC:E5:CA:34:73:6A:7E:53:82','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIO0saFqbex65nkBOI1JFfdz/aVNmMQzr/P/j7Kf/AsPF"]','2027-01-09T10:49:35.649+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','01:BF:F3:24:BF:BA:32:29:59:3B:07:A6:E4:0B:94:DA:23:18:57:1E:30:4B:98:3B:A0:3D:B3:5E:9C:6B:A5:5C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICddHD0qP8W2XG4E2z80hzoGxxda3zW2rZ1uBFtpxC+1"]','2027-01-09T10:49:35.649+00:00');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:49:35.293+00:00','2027-01-09T10:49:35.293+00:00','2027-01-09T10:49:35.293+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:49:35.316+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:49:35.316+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:49:35.316+00:00','2027-01-09T10:49:35.375+00:00','2027-01-09T10:49:35.375+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:49:35.317+00:00','2027-01-09T10:49:35.376+00:00','2027-01-09T10:49:35.376+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:49:35.315+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:49:35.316+00:00','2027-01-09T10:49:35.317+00:00','2027-01-09T10:49:35.317+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:49:35.316+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:49:35.316+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:49:35.316+00:00','2027-01-09T10:49:35.375+00:00','2027-01-09T10:49:35.375+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:49:35.317+00:00','2027-01-09T10:49:35.376+00:00','2027-01-09T10:49:35.376+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:49:36.357+00:00','2027-01-09T10:49:36.357+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:49:35.489+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:49:36.805+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:49:36.200+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:49:36.268+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2027-01-09T10:49:36.805+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'13E0D4CB5FBC53FC',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "steps" VALUES(1,0,'boot_live','Boot the live system','live',1,'2027-01-09T10:49:36.805+00:00','2027-01-09T10:49:37.341+00:00','done','',6,0,0);
  INSERT INTO "steps" VALUES(1,1,'confirm_disks','Verify machine and disks','live',1,'2027-01-09T10:49:37.341+00:00','2027-01-09T10:49:37.559+00:00','done','',12,0,0);
  INSERT INTO "steps" VALUES(1,2,'erase','Erase the disks','erase',1,'2027-01-09T10:49:37.559+00:00',NULL,NULL,'',14,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:49:35.140+00:00','2027-01-09T10:49:35.375+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [{"names": ["S6B0NX000103", "eui.0025380001030001"], "device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "size": 1000204886016, "usb": false, "state": "erasing", "percent": 10, "method": "overwrite", "detail": "", "started_at": "2027-01-09T10:49:37.587+00:00", "ended_at": null}], "offered_at": "2027-01-09T10:49:36.805+00:00", "offered_until": "2027-01-09T11:34:36.805+00:00", "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "eth0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "eth1", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}, "boot": "1dc2ed6b-ceba-4474-b79e-bcbb41edcf05", "ordered_at": "2027-01-09T10:49:37.527+00:00", "heard_at": "2027-01-09T10:49:37.587+00:00", "interrupted": false, "provd": "0.11.0"}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',15);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
