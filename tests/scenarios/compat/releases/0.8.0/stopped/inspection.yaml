at: 1798843800
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-01T22:49:41.842+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-01T22:49:42.366+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-01T22:49:43.126+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:lkvuXVAHevumCC16rxH9LbnfFEXgFKC77Kl6ONKpRi4 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-01T22:49:43.135+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:LcPvJn4AgLZtuuODVu2tO0gVInC1KoPZxsWMvnbG/MI of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-01T22:49:43.565+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-01T22:49:43.911+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-01T22:49:53.370+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:YU5QbgvGUvHol5F0rYOTMkKG9+ioggnfyfZ1RKyrCAw of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-01T22:49:53.542+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:YU5QbgvGUvHol5F0rYOTMkKG9+ioggnfyfZ1RKyrCAw of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-01T22:49:54.679+00:00','host.registered','info','spare registered by token environment: 02:00:00:00:01:04, NUC',2,'spare',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-01T22:49:54.761+00:00','settings.changed','info','token environment changed the settings: install.country',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-01T22:49:55.705+00:00','recovery.changed','info','token environment saved a new recovery key, and backups of provd are on',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-01T22:49:57.773+00:00','recovery.copied','info','saved and verified a backup of provd on pve1, pve2, pve3',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-01T22:49:59.970+00:00','host.inspection_started','info','inspection started by token environment',2,'spare',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-01T22:50:00.034+00:00','host.power','info','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',2,'spare',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('E4:27:C8:66:D9:F1:BD:A4:AB:05:0D:51:F7:FA:FC:FE:85:08:20:39:29:DD:15:F6:40:62:A4:B0:1A:1C:07:9F');
  INSERT INTO "cluster_certificates" VALUES('07:57:51:50:68:35:50:41:05:99:E0:28:5F:A4:2A:55:9E:B3:83:E4:C4:F1:50:64:6E:2A:18:1F:B0:F8:28:AE');
  INSERT INTO "cluster_certificates" VALUES('3F:48:B4:F4:33:A4:F7:BE:A6:F0:92:CF:EB:33:7C:FD:2B:68:34:FE:A8:AF:D6:D9:40:66:F2:AC:4C:F6:CE:7A');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','07:57:51:50:68:35:50:41:05:99:E0:28:5F:A4:2A:55:9E:B3:83:E4:C4:F1:50:64:6E:2A:18:1F:B0:F8:28:AE','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAC4GXieM5A3apP7PVIyb0/pTWAPxDfFYDlspq1HOlOU"]','2027-01-01T22:49:42.863+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','3F:48:B4:F4:33:A4:F7:BE:A6:F0:92:CF:EB:33:7C:FD:2B:68:34:FE:A8:AF:D6:D9:40:66:F2:AC:4C:F6:CE:7A','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICEEFRA+cDLbEcte8o+M7driskhX6sfjYqP2fzsEbohO"]','2027-01-01T22:49:42.863+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','E4:27:C8:66:D9:F1:BD:A4:AB:05:0D:51:F7:FA:FC:FE:85:08:20:39:29:DD:15:F6:40:62:A4:B0:1A:1C:07:9F','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIABzKzRHrj4oquOKV54FpClSYFPPc4nzmqRx9DqIr7OK"]','2027-01-01T22:49:42.863+00:00');
  INSERT INTO "copy_places" VALUES('pve1','node','2027-01-01T22:49:56.776+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve2','node','2027-01-01T22:49:56.776+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve3','node','2027-01-01T22:49:56.776+00:00',1,'',0);
  INSERT INTO "duties" VALUES('tasks','','2027-01-01T22:49:41.996+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-01T22:49:41.993+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-01T22:49:41.990+00:00','2027-01-01T22:49:41.990+00:00','2027-01-01T22:49:41.990+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-01T22:49:41.995+00:00','2027-01-01T22:49:41.999+00:00','2027-01-01T22:49:41.999+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-01T22:49:41.996+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-01T22:49:41.997+00:00','2027-01-01T22:49:42.040+00:00','2027-01-01T22:49:42.040+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-01T22:49:41.999+00:00','2027-01-01T22:49:42.041+00:00','2027-01-01T22:49:42.041+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-01T22:49:41.997+00:00','2027-01-01T22:49:42.040+00:00','2027-01-01T22:49:42.040+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-01T22:49:41.999+00:00','2027-01-01T22:49:42.040+00:00','2027-01-01T22:49:42.040+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-01T22:49:41.997+00:00','2027-01-01T22:49:48.328+00:00','2027-01-01T22:49:48.328+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-01T22:49:41.994+00:00','2027-01-01T22:49:51.383+00:00','2027-01-01T22:49:51.383+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve2','2027-01-01T22:49:52.330+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('updates','pve3','2027-01-01T22:49:52.407+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('hardware','','2027-01-01T22:49:52.485+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('forecast','','2027-01-01T22:49:52.407+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('snapshots','pve3','2027-01-01T22:49:52.330+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve3','2027-01-01T22:49:52.330+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve1','2027-01-01T22:49:52.330+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('replication_jobs','','2027-01-01T22:49:52.301+00:00','2027-01-01T22:49:52.554+00:00','2027-01-01T22:49:52.554+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('copies','','2027-01-01T22:49:57.869+00:00','2027-01-01T22:49:57.869+00:00','2027-01-01T22:49:57.869+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-01T22:49:43.565+00:00','2027-01-01T22:49:43.565+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'spare','02:00:00:00:01:04','nuc','{}','registered','2027-01-01T22:49:54.679+00:00','2027-01-01T22:49:54.679+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-01T22:49:42.366+00:00',1);
  INSERT INTO "inspections" VALUES(1,'{"offered_at": "2027-01-01T22:49:59.970+00:00", "offered_until": "2027-01-01T23:34:59.970+00:00", "machine": null, "boot": "", "memory_mib": null, "lease": null}');
  INSERT INTO "known_copies" VALUES('provd-20270101T224956Z-e205618c-961924d1.copy','');
  INSERT INTO "locks" VALUES('host/2',1,'2027-01-01T22:49:59.970+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2027-01-01T22:49:43.503+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2027-01-01T22:49:43.562+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2027-01-01T22:49:54.740+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-01T22:49:48.327+00:00','2027-01-01T22:49:48.327+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-01T22:49:48.327+00:00','2027-01-01T22:49:48.327+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-01T22:49:48.327+00:00','2027-01-01T22:49:48.327+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,2,'spare','inspection','token environment','2027-01-01T22:49:59.970+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'810F33D134A288D8',X'1411A380639264E9A129006C0AB6D8045EB665044B2B4C0FCE259DED88FB6F909CAA05BC22FE44E14661D7AB22E664A4B6FD44B83DAF42CB591F4AE3A98A597ADD71523A33B36D0C','2027-01-01T22:49:55.000+00:00',0,'','2027-01-01T22:49:56.000+00:00','2027-01-01T22:49:56.776+00:00','(11, None) 1798843780539781637 1798843779473047392','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "settings" VALUES('install.country','"de"',NULL);
  INSERT INTO "sign_in_links" VALUES(X'A5A0C2456E2B32D47732917168E141BFD8EAABD1765F8425A9E6DB1D13858743','2027-01-01T22:49:42.009+00:00','2027-01-02T22:49:42.009+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'inspect','Read hardware and disks','live',1,'2027-01-01T22:49:59.970+00:00',NULL,NULL,'',13,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'69A49CB7D63264517BD9D925E46D957015C9947D58240024DED224388050890C','2027-01-01T22:49:41.842+00:00','2027-01-01T22:49:42.039+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',14);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
