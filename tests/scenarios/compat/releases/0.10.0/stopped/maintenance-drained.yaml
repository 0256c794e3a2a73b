at: 1799146015
members:
- pve1
- pve2
- pve3
guests:
  100: pve1
maintenance: []
contents: '{"guests": [{"vmid": 100, "node": "pve1", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
cluster_files: {}
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:46:50.199+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:46:50.392+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:46:50.598+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:nqj2NPL4ULLp1QT6vwGiteTOSq+2GIvSt2MvsQ4TZGw of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:46:50.604+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:nrEJM9XmiemRNFLS2pGmQJ8atZVzcOB5ThbOJjNHnRc of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:46:50.950+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:46:51.293+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:46:52.792+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:NNs2TFksyjagEiK6xyTYybNvGWmULN7BGQTSBkLVJoI of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:46:53.823+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-05T10:46:54.274+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-05T10:46:54.292+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-05T10:46:54.936+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "49:D4:E2:BA:05:A9:45:55:47:D8:A8:E4:1E:B9:00:23:29:DA:97:07:16:5D:00:48:53:DF:70:62:05:7B:3B:16", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMFGiPGCtdE5KmbkyCrrYonD5nn+un8u0IQEc/jRSawk"], "guests": [100]}');
  INSERT INTO "cluster_certificates" VALUES('6D:BB:A4:19:77:6A:F3:ED:9E:CA:58:77:1E:12:DE:47:74:59:D5:EF:F3:79:86:1B:22:B3:BC:64:CD:0F:CB:54');
  INSERT INTO "cluster_certificates" VALUES('93:55:53:AA:C0:73:C2:83:C3:3A:47:6A:FE:51:B6:5A:75:0E:6E:B6:C8:60:B2:8D:97:AF:6A:DA:6D:7E:BF:0C');
  INSERT INTO "cluster_certificates" VALUES('49:D4:E2:BA:05:A9:45:55:47:D8:A8:E4:1E:B9:00:23:29:DA:97:07:16:5D:00:48:53:DF:70:62:05:7B:3B:16');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','49:D4:E2:BA:05:A9:45:55:47:D8:A8:E4:1E:B9:00:23:29:DA:97:07:16:5D:00:48:53:DF:70:62:05:7B:3B:16','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMFGiPGCtdE5KmbkyCrrYonD5nn+un8u0IQEc/jRSawk"]','2027-01-05T10:46:50.521+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','93:55:53:AA:C0:73:C2:83:C3:3A:47:6A:FE:51:B6:5A:75:0E:6E:B6:C8:60:B2:8D:97:AF:6A:DA:6D:7E:BF:0C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHZ4lAz7SGhmzkh7WsEcMkbVC7/UZ00vc6MfUUe0sSjV"]','2027-01-05T10:46:50.521+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','6D:BB:A4:19:77:6A:F3:ED:9E:CA:58:77:1E:12:DE:47:74:59:D5:EF:F3:79:86:1B:22:B3:BC:64:CD:0F:CB:54','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINEWvBq9mx/CKerq2iVJWJKabd8/EBQmq/PqJ70aPruX"]','2027-01-05T10:46:50.521+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:46:50.285+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:46:50.283+00:00','2027-01-05T10:46:50.285+00:00','2027-01-05T10:46:50.285+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:46:50.273+00:00','2027-01-05T10:46:50.273+00:00','2027-01-05T10:46:50.273+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:46:50.285+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:46:50.282+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:46:50.285+00:00','2027-01-05T10:46:50.314+00:00','2027-01-05T10:46:50.314+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:46:50.285+00:00','2027-01-05T10:46:50.307+00:00','2027-01-05T10:46:50.307+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:46:50.285+00:00','2027-01-05T10:46:50.313+00:00','2027-01-05T10:46:50.313+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:46:50.285+00:00','2027-01-05T10:46:50.307+00:00','2027-01-05T10:46:50.307+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:46:50.285+00:00','2027-01-05T10:46:53.615+00:00','2027-01-05T10:46:53.615+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:46:50.283+00:00','2027-01-05T10:46:54.008+00:00','2027-01-05T10:46:54.008+00:00',NULL,0,'');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:46:50.950+00:00','2027-01-05T10:46:50.950+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:46:50.392+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-05T10:46:53.823+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:46:50.869+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:46:50.897+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-05T10:46:54.383+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-05T10:46:53.614+00:00','2027-01-05T10:46:53.614+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-05T10:46:53.614+00:00','2027-01-05T10:46:53.614+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-05T10:46:53.614+00:00','2027-01-05T10:46:53.614+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2027-01-05T10:46:53.823+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-05T10:46:53.119+00:00','{"packages": [{"name": "proxmox-kernel-6.17.4-2-pve-signed", "old": "", "new": "6.17.4-2"}, {"name": "proxmox-kernel-6.17", "old": "6.17.2-1", "new": "6.17.4-2"}], "digest": "3155792874-104", "held_back": 0, "download": 124000000, "growth": 574000000, "space": [{"path": "/usr", "filesystem": "664766c831a5b7b1", "free": 83062919168}, {"path": "/var/cache/apt/archives", "filesystem": "664766c831a5b7b1", "free": 83062919168}, {"path": "/boot", "filesystem": "664766c831a5b7b1", "free": 83062919168}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'F16A47ED86963907',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,NULL,0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'CF43F0E97AF2C5134A6C763BCA33581090F0D6FFD20A50D148E91D891F8292AB','2027-01-05T10:46:50.290+00:00','2027-01-06T10:46:50.290+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2027-01-05T10:46:55.293+00:00',NULL,NULL,'',11,0,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Migrate its guests away','turn',1,'2027-01-05T10:46:54.331+00:00','2027-01-05T10:46:55.293+00:00','done','',10,0,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2027-01-05T10:46:53.891+00:00','2027-01-05T10:46:54.331+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-05T10:46:53.823+00:00','2027-01-05T10:46:53.891+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:46:50.199+00:00','2027-01-05T10:46:50.306+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,0,0,NULL,0,NULL,'','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',11);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
