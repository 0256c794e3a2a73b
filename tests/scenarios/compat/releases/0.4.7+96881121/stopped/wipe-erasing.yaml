at: 1798248997
members:
- pve1
- pve2
guests: {}
maintenance: []
token: ec2b121827f94c3e0bb122b36abca661
disk: nvme0n1
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-26T01:36:33.553+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-26T01:36:34.468+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-26T01:36:34.836+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:hLlUnOsPC0DaIhed8t6H5IQjunMYU/7hqlJ9SBcLmQg of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-26T01:36:34.838+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:jU6c4m31W4y0fPD0udz90mO8f4w8XYRAnqjHmYTaewg of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-26T01:36:35.548+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-26T01:36:36.242+00:00','wipe.started','info','wipe started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-26T01:36:36.323+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-26T01:36:36.600+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: live system',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-26T01:36:36.813+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-26T01:36:36.951+00:00','boot.live_system','info','downloaded the live system: 36.6 KiB',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-26T01:36:37.134+00:00','wipe.machine','info','the machine runs the live system: NUC13ANHi5, serial G6AN000103 / BTAN000103, UUID 9f1c2b00-5d3a-4c86-9be1-020000000103; disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(12,'2026-12-26T01:36:37.134+00:00','wipe.undecided','warning','pve3 has disks that are not confirmed yet: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103). Select the disks to erase on the page of the operation. Nothing is erased until then',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-26T01:36:37.336+00:00','wipe.decided','info','token environment selected /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(14,'2026-12-26T01:36:37.462+00:00','host.erased','info','the machine was told to erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,'registered','registered');
  INSERT INTO "activity" VALUES(15,'2026-12-26T01:36:37.597+00:00','wipe.disk','info','erasing /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103): overwrite',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','66:0D:51:A9:87:56:23:29:27:B4:EB:C8:1D:22:80:7A:4A:0D:3B:E8:13:36:1F:A3:CF:55:94:97:51:3C:DF:C5','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIF9iGW8brv77T8pMeYRksWn9gXcK4HH21spHkmNr3xwF"]','2026-12-26T01:36:34.637+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','B9:01:78:D8:08:67:6E:F6:93:AF:7A:32:89:97:57:3F:3F:83:A8:7C:E0:E1:AB:68:97:E4:4C:F5:D9:94:D1:7E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFD7DCr9yDag5T9tefg4aPkZGaSrY8s5HZB2JqJpHKcy"]','2026-12-26T01:36:34.637+00:00');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-26T01:36:35.548+00:00','2026-12-26T01:36:35.548+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-26T01:36:34.468+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-26T01:36:36.242+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-26T01:36:35.475+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-26T01:36:35.538+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2026-12-26T01:36:36.242+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "sign_in_links" VALUES(X'64D6F0DA0F5DF3DC56943C65ACA3FE9CBA3BF6AA4AE082005D872BE12569C852','2026-12-26T01:36:34.254+00:00','2026-12-27T01:36:34.254+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'boot_live','Boot the live system','live',1,'2026-12-26T01:36:36.242+00:00','2026-12-26T01:36:37.182+00:00','done','',6,0);
  INSERT INTO "steps" VALUES(1,1,'confirm_disks','Verify machine and disks','live',1,'2026-12-26T01:36:37.182+00:00','2026-12-26T01:36:37.518+00:00','done','',12,0);
  INSERT INTO "steps" VALUES(1,2,'erase','Erase the disks','erase',1,'2026-12-26T01:36:37.518+00:00',NULL,NULL,'',14,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'52A8A8B8D7362D1CFBA40AD9FA07206F0BBE2C0B0EA207F7132B3836CB64DFFD','2026-12-26T01:36:33.553+00:00','2026-12-26T01:36:34.314+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [{"names": ["S6B0NX000103", "eui.0025380001030001"], "device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "size": 1000204886016, "usb": false, "state": "erasing", "percent": 10, "method": "overwrite", "detail": "", "started_at": "2026-12-26T01:36:37.597+00:00", "ended_at": null}], "offered_at": "2026-12-26T01:36:36.242+00:00", "offered_until": "2026-12-26T02:21:36.242+00:00", "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "eth0", "mac": "02:00:00:00:01:03"}, {"name": "eth1", "mac": "12:00:00:00:01:03"}], "disks": []}, "boot": "6dbb566f-b9ab-486d-881c-5b33487502fb", "ordered_at": "2026-12-26T01:36:37.462+00:00", "heard_at": "2026-12-26T01:36:37.597+00:00", "interrupted": false, "provd": "0.4.7"}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',15);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
