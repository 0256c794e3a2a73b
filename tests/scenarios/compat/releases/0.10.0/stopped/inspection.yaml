at: 1799145870
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:44:27.269+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:44:27.449+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:44:27.658+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:MFXT5RqAtoKeNZvf4/1qQPqlGS/Q9G6VQ/VBmSl0ouI of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:44:27.662+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:qPywMIQ+Vfq6TmP495DHu0gb9JaVhgRlnIQ99tDhu5o of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:44:27.959+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:44:28.290+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:44:29.404+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:qbOwR7jXs4OgpDfcujwhrLuCj+nwk8r/cJY1/2oRXtY of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:44:29.651+00:00','host.registered','info','spare registered by token environment: 02:00:00:00:01:04, NUC',2,'spare',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-05T10:44:29.673+00:00','settings.changed','info','token environment changed the settings: install.country',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-05T10:44:29.709+00:00','recovery.changed','info','token environment saved a new recovery key, and backups of provd are on',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-05T10:44:30.011+00:00','recovery.copied','info','saved and verified a backup of provd on pve1, pve2, pve3',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-05T10:44:30.294+00:00','host.inspection_started','info','inspection started by token environment',2,'spare',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-05T10:44:30.317+00:00','host.power','info','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',2,'spare',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('62:18:EC:66:49:EF:FC:8A:5F:BC:EA:46:E8:07:53:39:DE:57:41:8E:52:49:77:B7:3C:48:31:B3:82:C0:EF:97');
  INSERT INTO "cluster_certificates" VALUES('3A:CD:EC:36:2D:16:F1:29:E8:B0:97:2A:8F:AC:8D:D0:1F:63:81:89:B1:8A:1D:77:18:06:83:21:AC:AE:A6:1B');
  INSERT INTO "cluster_certificates" VALUES('FB:09:4B:20:A3:D3:6A:DB:B4:E0:A5:0A:6C:D4:72:5C:E5:16:F6:4C:DC:FA:EE:44:31:DD:EF:42:43:F1:6A:71');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','FB:09:4B:20:A3:D3:6A:DB:B4:E0:A5:0A:6C:D4:72:5C:E5:16:F6:4C:DC:FA:EE:44:31:DD:EF:42:43:F1:6A:71','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEDOJoFMxIkpwoUMqPd4eaQ4mvf2PF1OZywqYyFctaWB"]','2027-01-05T10:44:27.593+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','3A:CD:EC:36:2D:16:F1:29:E8:B0:97:2A:8F:AC:8D:D0:1F:63:81:89:B1:8A:1D:77:18:06:83:21:AC:AE:A6:1B','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKgCCnMbubCNM/bDbUWq0p30ZvF7ZLplofhdtoENv5HW"]','2027-01-05T10:44:27.593+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','62:18:EC:66:49:EF:FC:8A:5F:BC:EA:46:E8:07:53:39:DE:57:41:8E:52:49:77:B7:3C:48:31:B3:82:C0:EF:97','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJRT8GpKfn1Upd3cITy6JkynJ/H/j1LeiCOwdsB4UrHE"]','2027-01-05T10:44:27.593+00:00');
  INSERT INTO "copy_places" VALUES('pve1','node','2027-01-05T10:44:29.851+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve2','node','2027-01-05T10:44:29.851+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve3','node','2027-01-05T10:44:29.851+00:00',1,'',0);
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:44:27.335+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:44:27.331+00:00','2027-01-05T10:44:27.331+00:00','2027-01-05T10:44:27.331+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:44:27.334+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:44:27.335+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:44:27.334+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:44:27.335+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:44:27.334+00:00','2027-01-05T10:44:27.341+00:00','2027-01-05T10:44:27.341+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:44:27.341+00:00','2027-01-05T10:44:27.372+00:00','2027-01-05T10:44:27.372+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:44:27.335+00:00','2027-01-05T10:44:27.371+00:00','2027-01-05T10:44:27.371+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:44:27.335+00:00','2027-01-05T10:44:27.371+00:00','2027-01-05T10:44:27.371+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:44:27.341+00:00','2027-01-05T10:44:27.372+00:00','2027-01-05T10:44:27.372+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('copies','','2027-01-05T10:44:30.020+00:00','2027-01-05T10:44:30.020+00:00','2027-01-05T10:44:30.020+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:44:27.959+00:00','2027-01-05T10:44:27.959+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'spare','02:00:00:00:01:04','nuc','{}','registered','2027-01-05T10:44:29.651+00:00','2027-01-05T10:44:29.651+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:44:27.449+00:00',1);
  INSERT INTO "inspections" VALUES(1,'{"offered_at": "2027-01-05T10:44:30.294+00:00", "offered_until": "2027-01-05T11:29:30.294+00:00", "machine": null, "boot": "", "memory_mib": null, "lease": null}');
  INSERT INTO "known_copies" VALUES('provd-20270105T104429Z-6eb1ffc4-f7e82156.copy','');
  INSERT INTO "locks" VALUES('host/2',1,'2027-01-05T10:44:30.294+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:44:27.895+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:44:27.910+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-05T10:44:29.610+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,2,'spare','inspection','token environment','2027-01-05T10:44:30.294+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'E4119E703816AAAB',X'BAED9764FEC809A5AB8C638D2BF74FEF1C1FF6BABBCF2AC1F039217C8D0326FA8829BC89349BCB52406438EAAE2FB4A6184EC59D323E9E89BCBBDD75D5C9C68ACC6EB3B6C4A2A401','2027-01-05T10:44:29.000+00:00',0,'','2027-01-05T10:44:29.000+00:00','2027-01-05T10:44:29.851+00:00','(10, None) 1799145866783682142 1799145866217593865','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "settings" VALUES('install.country','"de"',NULL);
  INSERT INTO "sign_in_links" VALUES(X'97A6595FA96B3A356068289F9886AF7FB30451EDD1A4C6BF882E9CFA05CC3E2E','2027-01-05T10:44:27.350+00:00','2027-01-06T10:44:27.350+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'inspect','Read hardware and disks','live',1,'2027-01-05T10:44:30.294+00:00',NULL,NULL,'',12,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:44:27.269+00:00','2027-01-05T10:44:27.370+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',13);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
