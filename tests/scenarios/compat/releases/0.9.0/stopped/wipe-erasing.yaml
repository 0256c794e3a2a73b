at: 1799060696
members:
- pve1
- pve2
guests: {}
maintenance: []
token: ec2b121827f94c3e0bb122b36abca661
disk: nvme0n1
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-04T11:04:56.079+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-04T11:04:56.211+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-04T11:04:56.305+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:MR0f9v64s6IbKd5hh2A/Q2zyjXdBF7872ckc/WpLB24 of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-04T11:04:56.305+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:I0zWpqNa3jMWvElZhCw8Zhps6Em9mKlkSu4uE1B/2Gc of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-04T11:04:56.515+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-04T11:04:56.678+00:00','wipe.started','info','disk erasure started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-04T11:04:56.701+00:00','host.power','info','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-04T11:04:56.741+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: live system',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-04T11:04:56.751+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-04T11:04:56.769+00:00','boot.live_system','info','downloaded the live system: 43.7 KiB',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-04T11:04:56.814+00:00','wipe.machine','info','the machine runs the live system: NUC13ANHi5, serial G6AN000103 / BTAN000103, UUID 9f1c2b00-5d3a-4c86-9be1-020000000103; disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-04T11:04:56.814+00:00','wipe.undecided','warning','pve3 has disks that are not confirmed yet: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103). Select the disks to erase on the page of the operation. Nothing is erased until then',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-04T11:04:56.857+00:00','wipe.decided','info','token environment selected /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-04T11:04:56.905+00:00','host.erased','info','the machine was told to erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,'registered','registered','');
  INSERT INTO "activity" VALUES(15,'2027-01-04T11:04:56.921+00:00','wipe.disk','info','erasing /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103): overwrite',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('E4:A7:B8:03:3F:7D:30:B9:02:19:E2:05:69:04:5F:8A:37:E6:CF:A6:7D:5B:97:05:77:B3:40:CD:63:3F:96:09');
  INSERT INTO "cluster_certificates" VALUES('B3:B7:DA:41:A0:63:32:9E:33:4F:46:09:6C:7D:1C:0F:6C:9D:6D:D7:A2:74:9C:D8:4D:0D:D5:94:48:BB:FD:30');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','B3:B7:DA:41:A0:63:32:9E:33:4F:46:09:6C:7D:1C:0F:6C:9D:6D:D7:A2:74:9C:D8:4D:0D:D5:94:48:BB:FD:30','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIM5+9i5At0QoO5N/UHiUrGrzjWXGmBVZoYeQWE/JNmWZ"]','2027-01-04T11:04:56.262+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','E4:A7:B8:03:3F:7D:30:B9:02:19:E2:05:69:04:5F:8A:37:E6:CF:A6:7D:5B:97:05:77:B3:40:CD:63:3F:96:09','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBku78Eq+PoMJCh+pwFgWfQDaR9UjKJe2FCMIU6CcME2"]','2027-01-04T11:04:56.262+00:00');
  INSERT INTO "duties" VALUES('update_news','','2027-01-04T11:04:56.136+00:00','2027-01-04T11:04:56.136+00:00','2027-01-04T11:04:56.136+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-04T11:04:56.143+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-04T11:04:56.144+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-04T11:04:56.144+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-04T11:04:56.144+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-04T11:04:56.144+00:00','2027-01-04T11:04:56.144+00:00','2027-01-04T11:04:56.144+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-04T11:04:56.143+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-04T11:04:56.144+00:00','2027-01-04T11:04:56.161+00:00','2027-01-04T11:04:56.161+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-04T11:04:56.144+00:00','2027-01-04T11:04:56.161+00:00','2027-01-04T11:04:56.161+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-04T11:04:56.144+00:00','2027-01-04T11:04:56.166+00:00','2027-01-04T11:04:56.166+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-04T11:04:56.144+00:00','2027-01-04T11:04:56.165+00:00','2027-01-04T11:04:56.165+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-04T11:04:56.515+00:00','2027-01-04T11:04:56.515+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-04T11:04:56.211+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-04T11:04:56.678+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-04T11:04:56.476+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-04T11:04:56.511+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2027-01-04T11:04:56.678+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'87B870DC9248D7BF',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sign_in_links" VALUES(X'DE47C8FE670DAA6907F64A6BDCA0253381FD20D4F847885DBADF0BAC9BDD42B3','2027-01-04T11:04:56.151+00:00','2027-01-05T11:04:56.151+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'boot_live','Boot the live system','live',1,'2027-01-04T11:04:56.678+00:00','2027-01-04T11:04:56.823+00:00','done','',6,0);
  INSERT INTO "steps" VALUES(1,1,'confirm_disks','Verify machine and disks','live',1,'2027-01-04T11:04:56.823+00:00','2027-01-04T11:04:56.912+00:00','done','',12,0);
  INSERT INTO "steps" VALUES(1,2,'erase','Erase the disks','erase',1,'2027-01-04T11:04:56.912+00:00',NULL,NULL,'',14,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'75B2DA8569B0F0A2F4D0311FFC54FD54FEF52ADFB10C3D448217998A0124078C','2027-01-04T11:04:56.079+00:00','2027-01-04T11:04:56.161+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [{"names": ["S6B0NX000103", "eui.0025380001030001"], "device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "size": 1000204886016, "usb": false, "state": "erasing", "percent": 10, "method": "overwrite", "detail": "", "started_at": "2027-01-04T11:04:56.921+00:00", "ended_at": null}], "offered_at": "2027-01-04T11:04:56.678+00:00", "offered_until": "2027-01-04T11:49:56.678+00:00", "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "eth0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "eth1", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}, "boot": "d5b91fce-e0a0-4487-9c71-0531d3f30255", "ordered_at": "2027-01-04T11:04:56.905+00:00", "heard_at": "2027-01-04T11:04:56.921+00:00", "interrupted": false, "provd": "0.9.0"}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',15);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
