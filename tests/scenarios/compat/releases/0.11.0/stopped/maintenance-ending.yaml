at: 1799491789
members:
- pve1
- pve2
- pve3
guests:
  100: pve1
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:49:40.069+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:49:40.385+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:49:40.772+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:e3MJUnhzqwqMO3M6KQBTrVIQ/TMKVZ4wKXAWgD+rv8Y of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:49:40.787+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:WkLkJeMRMMVWfWR0Nh9tsUnKffaTV/6xP7AUaqa3+CY of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:49:41.436+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:49:41.801+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:49:43.515+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:U3zexIG8Sija7SJOIJAfxpKrLNu6xtJUShkGTqo3hxY of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:49:45.017+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:49:45.431+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:49:45.438+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:49:46.482+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-09T10:49:47.767+00:00','maintenance.drained','info','no guest runs on pve3: you can shut it down',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-09T10:49:47.818+00:00','operation.done','info','maintenance of pve3 done',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-09T10:49:49.224+00:00','maintenance.end_requested','info','end of maintenance started by token environment',1,'pve3',2,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "05:C2:E1:A9:DF:0C:F6:ED:16:FA:2F:70:8D:80:33:E5:3E:34:DA:42:5A:F0:C3:9F:97:FA:08:E1:5D:54:90:22", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEkfu3H1Lt4P9LmDeaL0G253DSY5iAG5i8rzFGfjKcIK"], "guests": [100]}');
  INSERT INTO "baselines" VALUES(2,'{"certificate": "05:C2:E1:A9:DF:0C:F6:ED:16:FA:2F:70:8D:80:33:E5:3E:34:DA:42:5A:F0:C3:9F:97:FA:08:E1:5D:54:90:22", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEkfu3H1Lt4P9LmDeaL0G253DSY5iAG5i8rzFGfjKcIK"], "guests": []}');
  INSERT INTO "cluster_certificates" VALUES('0E:32:3F:D2:B9:B4:E5:95:83:CE:AC:1B:4A:9C:D8:71:21:08:10:82:37:B0:59:E2:38:56:97:2C:4C:C3:A9:83');
  INSERT INTO "cluster_certificates" VALUES('05:C2:E1:A9:DF:0C:F6:ED:16:FA:2F:70:8D:80:33:E5:3E:34:DA:42:5A:F0:C3:9F:97:FA:08:E1:5D:54:90:22');
  INSERT INTO "cluster_certificates" VALUES('B4:6D:76:05:9D:F2:47:AD:29:03:72:09:E7:82:6A:08:91:BF:CA:D8:5A:E2:97:D0:5D:66:16:8D:28:D3:E0:EE');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','05:C2:E1:A9:DF:0C:F6:ED:16:FA:2F:70:8D:80:33:E5:3E:34:DA:42:5A:F0:C3:9F:97:FA:08:E1:5D:54:90:22','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEkfu3H1Lt4P9LmDeaL0G253DSY5iAG5i8rzFGfjKcIK"]','2027-01-09T10:49:40.674+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','B4:6D:76:05:9D:F2:47:AD:29:03:72:09:E7:82:6A:08:91:BF:CA:D8:5A:E2:97:D0:5D:66:16:8D:28:D3:E0:EE','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIqs6dO4cCGwG4ShpcaJHOrzbVYeQsrYyW7LZn8cN+uI"]','2027-01-09T10:49:40.674+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','0E:32:3F:D2:B9:B4:E5:95:83:CE:AC:1B:4A:9C:D8:71:21:08:10:82:37:B0:59:E2:38:56:97:2C:4C:C3:A9:83','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPeYWIfgNekYkULZVS5XGGQKf01mgjuEB2/u1x9eeYCe"]','2027-01-09T10:49:40.674+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "departures" VALUES(2,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:49:40.200+00:00','2027-01-09T10:49:40.200+00:00','2027-01-09T10:49:40.200+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:49:40.220+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:49:40.220+00:00','2027-01-09T10:49:40.227+00:00','2027-01-09T10:49:40.227+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:49:40.227+00:00','2027-01-09T10:49:40.274+00:00','2027-01-09T10:49:40.274+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:49:40.217+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:49:40.220+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:49:40.220+00:00','2027-01-09T10:49:40.272+00:00','2027-01-09T10:49:40.272+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:49:40.220+00:00','2027-01-09T10:49:40.272+00:00','2027-01-09T10:49:40.272+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:49:40.227+00:00','2027-01-09T10:49:40.274+00:00','2027-01-09T10:49:40.274+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:49:40.220+00:00','2027-01-09T10:49:43.500+00:00','2027-01-09T10:49:43.500+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:49:40.219+00:00','2027-01-09T10:49:43.833+00:00','2027-01-09T10:49:43.833+00:00',NULL,0,'');
  INSERT INTO "holds" VALUES(1,'end_maintenance','maintenance','pve3','',1,'start_maintenance');
  INSERT INTO "holds" VALUES(1,'return_guests','guest_away','100','{"node": "pve1", "may_restart": false}',1,'move_guests');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:49:41.436+00:00','2027-01-09T10:49:41.436+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:49:40.385+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL,1);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL,1);
  INSERT INTO "locks" VALUES('host/1',2,'2027-01-09T10:49:49.224+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:49:41.173+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:49:41.257+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:49:44.523+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:49:43.498+00:00','2027-01-09T10:49:43.498+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:49:43.498+00:00','2027-01-09T10:49:43.498+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:49:43.498+00:00','2027-01-09T10:49:43.498+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": [{"vmid": 100, "kind": "qemu", "name": "guest100", "was_off": false, "moved_to": "", "runs_there": false}]}');
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2027-01-09T10:49:45.017+00:00','done','','2027-01-09T10:49:47.818+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "operations" VALUES(2,1,'pve3','return','token environment','2027-01-09T10:49:49.224+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-09T10:49:49.209+00:00','{"packages": [], "removed_manual": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "1a7dd98a317db059", "free": 82206781440}, {"path": "/boot", "filesystem": "1a7dd98a317db059", "free": 82206441472}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'4C87174EB6CF0690',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','','','',0,NULL,NULL);
  INSERT INTO "safeguards" VALUES(2,0,0,0,'','','',NULL,0,NULL,NULL);
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2027-01-09T10:49:46.866+00:00','2027-01-09T10:49:47.795+00:00','done','no guest runs on pve3: you can shut it down',11,0,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Migrate its guests away','turn',1,'2027-01-09T10:49:45.454+00:00','2027-01-09T10:49:46.866+00:00','done','',10,0,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2027-01-09T10:49:45.083+00:00','2027-01-09T10:49:45.454+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-09T10:49:45.017+00:00','2027-01-09T10:49:45.083+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(2,6,'bring_back_guests','Bring back the guests that have stayed','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,4,'end_maintenance','End HA maintenance','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,2,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,5,'move','Keep its old disk','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,3,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,8,'return_guests','Migrate its guests back','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,7,'return_to_ha','Give its guests back to HA','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,1,'verify_member','Verify it as a node','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,9,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,0,'wait_for_turn','Wait for other nodes','return',1,'2027-01-09T10:49:49.224+00:00',NULL,NULL,'',14,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:49:40.069+00:00','2027-01-09T10:49:40.269+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,0,0,NULL,0,NULL,'','',0,0,0);
  INSERT INTO "updates" VALUES(2,0,0,NULL,0,NULL,'','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',2);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',14);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
