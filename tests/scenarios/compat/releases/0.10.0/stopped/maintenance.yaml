at: 1799145863
members:
- pve1
- pve2
- pve3
guests:
  100: pve1
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:44:18.665+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:44:18.806+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:44:18.958+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:ol0uqknrnCSN8WdoThHRIx5GGxTeIgstxrWHccIX9yE of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:44:18.967+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:37I8uN1+TNic1Q7ut1GCTuWF77ZrOtpo9c7cSEotVBo of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:44:19.291+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:44:19.638+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:44:20.919+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:kw7Fathf77upVVoRonR7WZYzGs1NXY4QxMewrvV3Jhk of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:44:21.590+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-05T10:44:21.768+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-05T10:44:21.778+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-05T10:44:22.527+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-05T10:44:23.278+00:00','maintenance.drained','info','no guest runs on pve3: you can shut it down',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-05T10:44:23.302+00:00','operation.done','info','maintenance of pve3 done',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "83:3F:D7:57:F3:0C:96:50:4E:7F:95:4C:CA:BF:F8:1E:BF:AA:E3:B3:1D:3B:86:09:8E:39:9E:65:7B:FD:35:2E", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOBwB01g58S8GgRhG7FVUm2DXXgC6zyGO/PHofCiLrRi"], "guests": [100]}');
  INSERT INTO "cluster_certificates" VALUES('66:11:20:62:E7:C0:F7:CB:D6:3D:24:97:AA:7A:FB:1A:B9:29:F4:2E:95:84:32:1C:84:A7:B8:C4:CC:0D:EE:FD');
  INSERT INTO "cluster_certificates" VALUES('83:3F:D7:57:F3:0C:96:50:4E:7F:95:4C:CA:BF:F8:1E:BF:AA:E3:B3:1D:3B:86:09:8E:39:9E:65:7B:FD:35:2E');
  INSERT INTO "cluster_certificates" VALUES('4B:BF:F4:59:AA:8C:0E:BA:08:B3:EB:9D:B4:C0:78:93:4A:E9:23:B3:94:56:CE:A0:DB:F2:B6:0B:3E:B9:E8:79');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','83:3F:D7:57:F3:0C:96:50:4E:7F:95:4C:CA:BF:F8:1E:BF:AA:E3:B3:1D:3B:86:09:8E:39:9E:65:7B:FD:35:2E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOBwB01g58S8GgRhG7FVUm2DXXgC6zyGO/PHofCiLrRi"]','2027-01-05T10:44:18.894+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','4B:BF:F4:59:AA:8C:0E:BA:08:B3:EB:9D:B4:C0:78:93:4A:E9:23:B3:94:56:CE:A0:DB:F2:B6:0B:3E:B9:E8:79','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAID4q1oAMidLjQohc1tbAnHN2cg1xtIFvB1vhgkj/Edjs"]','2027-01-05T10:44:18.894+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','66:11:20:62:E7:C0:F7:CB:D6:3D:24:97:AA:7A:FB:1A:B9:29:F4:2E:95:84:32:1C:84:A7:B8:C4:CC:0D:EE:FD','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAQBV1d98lRLzh2JmnwXdYFlt66dHEJ1lsxtpgFDkLX0"]','2027-01-05T10:44:18.894+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:44:18.731+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:44:18.731+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:44:18.726+00:00','2027-01-05T10:44:18.726+00:00','2027-01-05T10:44:18.726+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:44:18.730+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:44:18.731+00:00','2027-01-05T10:44:18.732+00:00','2027-01-05T10:44:18.732+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:44:18.731+00:00','2027-01-05T10:44:18.756+00:00','2027-01-05T10:44:18.756+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:44:18.731+00:00','2027-01-05T10:44:18.755+00:00','2027-01-05T10:44:18.755+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:44:18.731+00:00','2027-01-05T10:44:18.756+00:00','2027-01-05T10:44:18.756+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:44:18.731+00:00','2027-01-05T10:44:18.756+00:00','2027-01-05T10:44:18.756+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:44:18.731+00:00','2027-01-05T10:44:21.851+00:00','2027-01-05T10:44:21.851+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:44:18.731+00:00','2027-01-05T10:44:22.117+00:00','2027-01-05T10:44:22.117+00:00',NULL,0,'');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:44:19.291+00:00','2027-01-05T10:44:19.291+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:44:18.806+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:44:19.215+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:44:19.235+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-05T10:44:22.463+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-05T10:44:21.850+00:00','2027-01-05T10:44:21.850+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-05T10:44:21.850+00:00','2027-01-05T10:44:21.850+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-05T10:44:21.850+00:00','2027-01-05T10:44:21.850+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2027-01-05T10:44:21.590+00:00','done','','2027-01-05T10:44:23.302+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-05T10:44:21.114+00:00','{"packages": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "664766c831a5b7b1", "free": 82936295424}, {"path": "/boot", "filesystem": "664766c831a5b7b1", "free": 82936295424}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'A5381833CA6D2805',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,'',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'20BFCCA9EEB0CFEC1A866EF9236806CCAF66ACA18DF10AAAF5380BA959F4AD50','2027-01-05T10:44:18.736+00:00','2027-01-06T10:44:18.736+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2027-01-05T10:44:22.771+00:00','2027-01-05T10:44:23.293+00:00','done','no guest runs on pve3: you can shut it down',11,0,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Migrate its guests away','turn',1,'2027-01-05T10:44:21.812+00:00','2027-01-05T10:44:22.771+00:00','done','',10,0,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2027-01-05T10:44:21.612+00:00','2027-01-05T10:44:21.812+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-05T10:44:21.590+00:00','2027-01-05T10:44:21.612+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:44:18.665+00:00','2027-01-05T10:44:18.755+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,0,0,NULL,0,NULL,'','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',13);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
