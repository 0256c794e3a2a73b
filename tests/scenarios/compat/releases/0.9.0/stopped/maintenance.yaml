at: 1799060701
members:
- pve1
- pve2
- pve3
guests:
  100: pve1
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-04T11:04:58.196+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-04T11:04:58.337+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-04T11:04:58.484+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:0mwdQlD4Npl8dJ9PFOYTojJ52yMfVOFNUuGt3SRqlzg of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-04T11:04:58.484+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:dAmkK0mVlS/r/zA3ch2M6eB0d52avy5vtDUXUK+a+qE of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-04T11:04:58.675+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-04T11:04:59.019+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-04T11:05:00.226+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:T88hDc67NutApNKD3yO43jpVauWTZtPZZ2Q9NCbxyj0 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-04T11:05:00.646+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-04T11:05:00.794+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-04T11:05:00.795+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-04T11:05:01.071+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-04T11:05:01.668+00:00','maintenance.drained','info','no guest runs on pve3: you can shut it down',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-04T11:05:01.703+00:00','operation.done','info','maintenance of pve3 done',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "19:DF:2E:E3:03:D2:AF:BC:5D:E6:3F:AC:7E:62:53:64:BA:84:B7:36:70:1B:B1:A9:EC:16:C3:1A:EA:BC:F8:45", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDPYyLdvLJ3I37oZDlL5QgAZjs4YO68eKXBUW+FhqSy4"], "guests": [100]}');
  INSERT INTO "cluster_certificates" VALUES('A5:B7:FD:D5:44:C0:23:CB:D6:FA:58:47:2C:05:E5:60:3D:E3:D4:B9:28:FB:F1:B3:DB:EB:D1:DC:67:58:2C:CD');
  INSERT INTO "cluster_certificates" VALUES('D3:03:E0:12:22:32:92:6E:B0:BC:B7:81:22:69:BC:FE:5F:2E:66:1B:A4:73:CE:99:FE:42:16:C1:76:B0:D8:C3');
  INSERT INTO "cluster_certificates" VALUES('19:DF:2E:E3:03:D2:AF:BC:5D:E6:3F:AC:7E:62:53:64:BA:84:B7:36:70:1B:B1:A9:EC:16:C3:1A:EA:BC:F8:45');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','19:DF:2E:E3:03:D2:AF:BC:5D:E6:3F:AC:7E:62:53:64:BA:84:B7:36:70:1B:B1:A9:EC:16:C3:1A:EA:BC:F8:45','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDPYyLdvLJ3I37oZDlL5QgAZjs4YO68eKXBUW+FhqSy4"]','2027-01-04T11:04:58.444+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','D3:03:E0:12:22:32:92:6E:B0:BC:B7:81:22:69:BC:FE:5F:2E:66:1B:A4:73:CE:99:FE:42:16:C1:76:B0:D8:C3','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIL0x0OeIgxlPKgxgQaZKel4HptOtNFcYeSMN3oN/Vq5n"]','2027-01-04T11:04:58.444+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','A5:B7:FD:D5:44:C0:23:CB:D6:FA:58:47:2C:05:E5:60:3D:E3:D4:B9:28:FB:F1:B3:DB:EB:D1:DC:67:58:2C:CD','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDeRUIMJ1poUGrePBNepn7jkSgH5W/KjIjK6D303LMBe"]','2027-01-04T11:04:58.444+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-04T11:04:58.258+00:00','2027-01-04T11:04:58.258+00:00','2027-01-04T11:04:58.258+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-04T11:04:58.266+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-04T11:04:58.266+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-04T11:04:58.261+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-04T11:04:58.266+00:00','2027-01-04T11:04:58.266+00:00','2027-01-04T11:04:58.266+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-04T11:04:58.266+00:00','2027-01-04T11:04:58.286+00:00','2027-01-04T11:04:58.286+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-04T11:04:58.266+00:00','2027-01-04T11:04:58.286+00:00','2027-01-04T11:04:58.286+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-04T11:04:58.266+00:00','2027-01-04T11:04:58.286+00:00','2027-01-04T11:04:58.286+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-04T11:04:58.266+00:00','2027-01-04T11:04:58.286+00:00','2027-01-04T11:04:58.286+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-04T11:04:58.266+00:00','2027-01-04T11:05:01.348+00:00','2027-01-04T11:05:01.348+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-04T11:04:58.265+00:00','2027-01-04T11:05:01.480+00:00','2027-01-04T11:05:01.480+00:00',NULL,0,'');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-04T11:04:58.675+00:00','2027-01-04T11:04:58.675+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-04T11:04:58.337+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-04T11:04:58.650+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-04T11:04:58.671+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-04T11:05:01.700+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-04T11:05:01.348+00:00','2027-01-04T11:05:01.348+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-04T11:05:01.348+00:00','2027-01-04T11:05:01.348+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-04T11:05:01.348+00:00','2027-01-04T11:05:01.348+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": [{"vmid": 100, "kind": "qemu", "name": "guest100", "was_off": false, "moved_to": "", "runs_there": false}]}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2027-01-04T11:05:00.646+00:00','done','','2027-01-04T11:05:01.703+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-04T11:05:00.387+00:00','{"packages": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "aa3fa813c18ddbfa", "free": 72083390464}, {"path": "/boot", "filesystem": "aa3fa813c18ddbfa", "free": 72083390464}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'ECA7E0E4688B3017',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,'',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'62CE0C07466771B4323473BF9A098410C3DCEAFBB8E14D7C5CC22E4005193BD5','2027-01-04T11:04:58.271+00:00','2027-01-05T11:04:58.271+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2027-01-04T11:05:01.231+00:00','2027-01-04T11:05:01.687+00:00','done','no guest runs on pve3: you can shut it down',11,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Migrate its guests away','turn',1,'2027-01-04T11:05:00.799+00:00','2027-01-04T11:05:01.231+00:00','done','',10,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2027-01-04T11:05:00.662+00:00','2027-01-04T11:05:00.799+00:00','done','',8,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-04T11:05:00.646+00:00','2027-01-04T11:05:00.662+00:00','done','',8,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'75B2DA8569B0F0A2F4D0311FFC54FD54FEF52ADFB10C3D448217998A0124078C','2027-01-04T11:04:58.196+00:00','2027-01-04T11:04:58.286+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,0,0,NULL,0,NULL,'','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',13);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
