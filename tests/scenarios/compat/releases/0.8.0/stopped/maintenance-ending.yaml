at: 1798843776
members:
- pve1
- pve2
- pve3
guests:
  100: pve1
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-01T22:49:30.461+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-01T22:49:30.743+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-01T22:49:31.015+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:w1vvKQ9rWKU78b2x6GcpLZdZozmmTBL7ZtMzQ3wMG6A of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-01T22:49:31.033+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:fgXnQYX3nuu4mYNk8V9yjMA4BnjbBHobSWkPs5ddhdc of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-01T22:49:31.309+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-01T22:49:31.638+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-01T22:49:33.059+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Zm6jnPjhWdO+QHdlxaF7Tmkhbotj/yQ921BETlQV4dE of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-01T22:49:33.933+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-01T22:49:34.358+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-01T22:49:34.361+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-01T22:49:34.920+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-01T22:49:35.763+00:00','maintenance.drained','info','no guest runs on pve3: you can shut it down',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-01T22:49:35.804+00:00','operation.done','info','maintenance of pve3 done',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-01T22:49:36.718+00:00','maintenance.end_requested','info','end of maintenance started by token environment',1,'pve3',2,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "0C:CD:A1:BB:0E:04:92:7E:48:F6:90:7E:EF:84:D8:CC:01:F9:2A:9F:F4:89:1D:6F:7A:1E:61:8D:9E:3F:9D:D4", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINgmsPMnbiLGd4jeKw3hGSbMxL6ePq/Goh/ErywZyLt2"], "guests": [100]}');
  INSERT INTO "baselines" VALUES(2,'{"certificate": "0C:CD:A1:BB:0E:04:92:7E:48:F6:90:7E:EF:84:D8:CC:01:F9:2A:9F:F4:89:1D:6F:7A:1E:61:8D:9E:3F:9D:D4", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINgmsPMnbiLGd4jeKw3hGSbMxL6ePq/Goh/ErywZyLt2"], "guests": []}');
  INSERT INTO "cluster_certificates" VALUES('5A:96:7E:D2:73:4B:18:25:76:3D:F3:C8:6A:25:1F:01:68:50:87:33:EF:6F:58:6C:4B:5A:67:CF:68:9D:24:E8');
  INSERT INTO "cluster_certificates" VALUES('0C:CD:A1:BB:0E:04:92:7E:48:F6:90:7E:EF:84:D8:CC:01:F9:2A:9F:F4:89:1D:6F:7A:1E:61:8D:9E:3F:9D:D4');
  INSERT INTO "cluster_certificates" VALUES('D1:13:5D:04:6B:D0:5F:4B:B4:BD:40:66:AE:4F:E3:67:EF:79:6A:1D:94:CA:3B:29:93:A7:43:88:79:33:B7:1C');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','0C:CD:A1:BB:0E:04:92:7E:48:F6:90:7E:EF:84:D8:CC:01:F9:2A:9F:F4:89:1D:6F:7A:1E:61:8D:9E:3F:9D:D4','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINgmsPMnbiLGd4jeKw3hGSbMxL6ePq/Goh/ErywZyLt2"]','2027-01-01T22:49:30.901+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','D1:13:5D:04:6B:D0:5F:4B:B4:BD:40:66:AE:4F:E3:67:EF:79:6A:1D:94:CA:3B:29:93:A7:43:88:79:33:B7:1C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIH00zp8EOwrr/uj9KdpgVZzIlmLZfr7VAXxX94SkiC6"]','2027-01-01T22:49:30.901+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','5A:96:7E:D2:73:4B:18:25:76:3D:F3:C8:6A:25:1F:01:68:50:87:33:EF:6F:58:6C:4B:5A:67:CF:68:9D:24:E8','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMAZQIZnSYs6crN31gwe9Fr1AAZ14ROMoJ6jnznkpTSc"]','2027-01-01T22:49:30.901+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "departures" VALUES(2,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('tasks','','2027-01-01T22:49:30.612+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-01T22:49:30.608+00:00','2027-01-01T22:49:30.608+00:00','2027-01-01T22:49:30.608+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-01T22:49:30.611+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-01T22:49:30.612+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-01T22:49:30.612+00:00','2027-01-01T22:49:30.617+00:00','2027-01-01T22:49:30.617+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-01T22:49:30.612+00:00','2027-01-01T22:49:30.645+00:00','2027-01-01T22:49:30.645+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-01T22:49:30.617+00:00','2027-01-01T22:49:30.645+00:00','2027-01-01T22:49:30.645+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-01T22:49:30.617+00:00','2027-01-01T22:49:30.645+00:00','2027-01-01T22:49:30.645+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-01T22:49:30.612+00:00','2027-01-01T22:49:30.645+00:00','2027-01-01T22:49:30.645+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-01T22:49:30.612+00:00','2027-01-01T22:49:33.744+00:00','2027-01-01T22:49:33.744+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-01T22:49:30.612+00:00','2027-01-01T22:49:34.080+00:00','2027-01-01T22:49:34.080+00:00',NULL,0,'');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-01T22:49:31.309+00:00','2027-01-01T22:49:31.309+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-01T22:49:30.743+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','It is in maintenance.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: 100 on pve1.','',NULL);
  INSERT INTO "locks" VALUES('host/1',2,'2027-01-01T22:49:36.718+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2027-01-01T22:49:31.274+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2027-01-01T22:49:31.306+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2027-01-01T22:49:34.343+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-01T22:49:33.743+00:00','2027-01-01T22:49:33.743+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-01T22:49:33.743+00:00','2027-01-01T22:49:33.743+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-01T22:49:33.743+00:00','2027-01-01T22:49:33.743+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": [{"vmid": 100, "kind": "qemu", "name": "guest100", "was_off": false, "moved_to": "", "runs_there": false}]}');
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2027-01-01T22:49:33.933+00:00','done','','2027-01-01T22:49:35.804+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "operations" VALUES(2,1,'pve3','return','token environment','2027-01-01T22:49:36.718+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-01T22:49:36.710+00:00','{"packages": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "bac51bd7cde85d93", "free": 83623448576}, {"path": "/boot", "filesystem": "bac51bd7cde85d93", "free": 83623448576}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'E0723734FDAC55E2',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,'',0,NULL,NULL);
  INSERT INTO "safeguards" VALUES(2,0,0,0,'','',NULL,NULL,0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'0C67D2EAD1360153A8FC29DB5FBDFBC8DAB2A4F236C5E28E11683F3E0E0191D1','2027-01-01T22:49:30.623+00:00','2027-01-02T22:49:30.623+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2027-01-01T22:49:35.177+00:00','2027-01-01T22:49:35.781+00:00','done','no guest runs on pve3: you can shut it down',11,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Migrate its guests away','turn',1,'2027-01-01T22:49:34.381+00:00','2027-01-01T22:49:35.177+00:00','done','',10,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2027-01-01T22:49:33.985+00:00','2027-01-01T22:49:34.381+00:00','done','',8,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-01T22:49:33.933+00:00','2027-01-01T22:49:33.985+00:00','done','',8,0);
  INSERT INTO "steps" VALUES(2,6,'bring_back_guests','Bring back the guests that have stayed','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,4,'end_maintenance','End HA maintenance','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,2,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,5,'move','Keep its old disk','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,3,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,8,'return_guests','Migrate its guests back','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,7,'return_to_ha','Give its guests back to HA','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,1,'verify_member','Verify it as a node','return',1,'2027-01-01T22:49:36.733+00:00',NULL,NULL,'',14,0);
  INSERT INTO "steps" VALUES(2,9,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,0,'wait_for_turn','Wait for other nodes','return',1,'2027-01-01T22:49:36.718+00:00','2027-01-01T22:49:36.733+00:00','done','',14,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'69A49CB7D63264517BD9D925E46D957015C9947D58240024DED224388050890C','2027-01-01T22:49:30.461+00:00','2027-01-01T22:49:30.644+00:00',NULL,'admin',NULL);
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
