at: 1798630653
members:
- pve1
- pve2
- pve3
guests:
  100: pve1
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-30T11:37:25.953+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2026-12-30T11:37:26.207+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2026-12-30T11:37:26.552+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:731HwPCa6ueSAjIXEa7O/k+U6W9+2jZPCANAZr87Udk of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2026-12-30T11:37:26.570+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:q7j2bfWxppD6wEWoJpdBgw+EJKc2SoS4XAzgNThVI7U of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2026-12-30T11:37:27.031+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2026-12-30T11:37:27.368+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2026-12-30T11:37:28.997+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:mm5ac1ZNfC1zls0QplxRnttIwwC//qNNOypqMQL9xMk of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2026-12-30T11:37:30.461+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2026-12-30T11:37:30.872+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2026-12-30T11:37:30.873+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2026-12-30T11:37:31.955+00:00','guest.moves','info','migrating 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2026-12-30T11:37:33.582+00:00','maintenance.drained','info','no guest runs on pve3: you can shut it down',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2026-12-30T11:37:33.596+00:00','operation.done','info','maintenance of pve3 done',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "1B:72:B5:07:96:54:C0:BA:5C:A7:82:C9:98:94:DF:59:50:1B:70:75:FC:43:01:CD:59:03:5A:29:12:F1:DD:42", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH9qMT9z3im4E2tbI24F9y+5qdu7hnJuSy8QeVrUl0U1"], "guests": [100]}');
  INSERT INTO "cluster_certificates" VALUES('06:5C:B2:CC:70:20:AB:F3:79:3C:3F:19:34:33:11:0F:41:9E:2B:34:2B:8A:0D:BA:35:5A:85:6D:2C:FF:D4:8A');
  INSERT INTO "cluster_certificates" VALUES('6F:82:6D:11:61:2B:E5:D3:AC:A4:2A:EB:BA:8A:8B:D7:13:99:CC:12:0A:85:04:9E:9B:BB:90:42:89:DC:7C:7A');
  INSERT INTO "cluster_certificates" VALUES('1B:72:B5:07:96:54:C0:BA:5C:A7:82:C9:98:94:DF:59:50:1B:70:75:FC:43:01:CD:59:03:5A:29:12:F1:DD:42');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','1B:72:B5:07:96:54:C0:BA:5C:A7:82:C9:98:94:DF:59:50:1B:70:75:FC:43:01:CD:59:03:5A:29:12:F1:DD:42','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH9qMT9z3im4E2tbI24F9y+5qdu7hnJuSy8QeVrUl0U1"]','2026-12-30T11:37:26.463+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','6F:82:6D:11:61:2B:E5:D3:AC:A4:2A:EB:BA:8A:8B:D7:13:99:CC:12:0A:85:04:9E:9B:BB:90:42:89:DC:7C:7A','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIBOxzVYm9H4oVn4mEwdrcPVGg+EZggIYGmjN8myMj92"]','2026-12-30T11:37:26.463+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','06:5C:B2:CC:70:20:AB:F3:79:3C:3F:19:34:33:11:0F:41:9E:2B:34:2B:8A:0D:BA:35:5A:85:6D:2C:FF:D4:8A','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIErr2x4W2YM+H5C5fg0p4FkfT38rqZ8YmTWOl5v+JELI"]','2026-12-30T11:37:26.463+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2026-12-30T11:37:26.051+00:00','2026-12-30T11:37:26.051+00:00','2026-12-30T11:37:26.051+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2026-12-30T11:37:26.061+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2026-12-30T11:37:26.063+00:00','2026-12-30T11:37:26.066+00:00','2026-12-30T11:37:26.066+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2026-12-30T11:37:26.063+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2026-12-30T11:37:26.063+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2026-12-30T11:37:26.063+00:00','2026-12-30T11:37:26.105+00:00','2026-12-30T11:37:26.105+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2026-12-30T11:37:26.063+00:00','2026-12-30T11:37:26.105+00:00','2026-12-30T11:37:26.105+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2026-12-30T11:37:26.066+00:00','2026-12-30T11:37:26.104+00:00','2026-12-30T11:37:26.104+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2026-12-30T11:37:26.065+00:00','2026-12-30T11:37:26.105+00:00','2026-12-30T11:37:26.105+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2026-12-30T11:37:26.063+00:00','2026-12-30T11:37:29.235+00:00','2026-12-30T11:37:29.235+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2026-12-30T11:37:26.061+00:00','2026-12-30T11:37:29.701+00:00','2026-12-30T11:37:29.701+00:00',NULL,0,'');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-30T11:37:27.031+00:00','2026-12-30T11:37:27.031+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-30T11:37:26.207+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','It is in maintenance.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: 100 on pve1.','',NULL);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-30T11:37:26.993+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-30T11:37:27.029+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-30T11:37:30.362+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2026-12-30T11:37:29.234+00:00','2026-12-30T11:37:29.234+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2026-12-30T11:37:29.234+00:00','2026-12-30T11:37:29.234+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2026-12-30T11:37:29.234+00:00','2026-12-30T11:37:29.234+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2026-12-30T11:37:30.461+00:00','done','','2026-12-30T11:37:33.596+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2026-12-30T11:37:29.681+00:00','{"packages": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "78ac0f1e2450003e", "free": 25062989824}, {"path": "/boot", "filesystem": "78ac0f1e2450003e", "free": 25062989824}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'0F642EFDF48CA3BD',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,'',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'CC192D10F3771D20447E5AF26EF450F9D7F8C767758B238E59E5BFD6B8C89D10','2026-12-30T11:37:26.075+00:00','2026-12-31T11:37:26.075+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2026-12-30T11:37:32.732+00:00','2026-12-30T11:37:33.592+00:00','done','no guest runs on pve3: you can shut it down',11,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Migrate its guests away','turn',1,'2026-12-30T11:37:30.882+00:00','2026-12-30T11:37:32.732+00:00','done','',10,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2026-12-30T11:37:30.481+00:00','2026-12-30T11:37:30.882+00:00','done','',8,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2026-12-30T11:37:30.461+00:00','2026-12-30T11:37:30.481+00:00','done','',8,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'37A93A1E5B87FDF7429D4B8883F7230873ED2B246EB2FFED596310F74FC22329','2026-12-30T11:37:25.953+00:00','2026-12-30T11:37:26.100+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,0,0,NULL,0,NULL,'','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',13);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
