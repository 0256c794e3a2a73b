at: 1798403889
members:
- pve1
- pve2
- pve3
guests:
  100: pve1
maintenance:
- pve3
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-27T20:37:37.659+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-27T20:37:40.131+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-27T20:37:41.749+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:aT68N94BhGYLAPe7ff5/KtEoQAoH4KphtqyMoxipSrA of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-27T20:37:41.789+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:ra0c1HkaQZ+uNQewrnqsk76cPRqtj0/ImZOtzGQUEAU of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-27T20:37:43.785+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-27T20:37:44.668+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-27T20:37:45.565+00:00','node.seen','info','pve3 is offline.',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-27T20:37:46.147+00:00','cluster.changed','warning','cluster node pve3 is offline',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-27T20:37:49.601+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:BpDglG9PB7yBW5UByQAN1Vi5SmqSzJ3Kbi7XJ3RjCuc of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-27T20:37:53.087+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-27T20:37:56.661+00:00','maintenance.started','info','pve3 is in HA maintenance: HA migrates its services away',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(12,'2026-12-27T20:37:57.041+00:00','maintenance.drained','info','HA migrated all services away from pve3',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-27T20:38:01.098+00:00','guest.moves','info','migrating 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(14,'2026-12-27T20:38:06.855+00:00','node.seen','info','pve3 enters maintenance.',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-27T20:38:09.086+00:00','maintenance.drained','info','no guest runs on pve3: you can shut it down',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(16,'2026-12-27T20:38:09.235+00:00','operation.done','info','maintenance of pve3 done',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_certificates" VALUES('F8:17:0F:C6:EE:F9:EE:20:CB:63:B9:75:2E:B0:E0:70:E0:F6:66:32:C3:57:EE:FF:AD:E4:9C:49:2D:37:40:AB');
  INSERT INTO "cluster_certificates" VALUES('D4:BE:F5:69:82:5D:EC:02:63:FA:8C:EE:18:2D:72:1E:2B:2C:83:56:C6:45:80:7E:21:87:5C:E8:E3:43:0F:D4');
  INSERT INTO "cluster_certificates" VALUES('5E:2D:3F:BF:08:97:D6:E7:67:47:3C:F0:02:1B:45:79:DD:D4:0F:B1:45:20:19:C5:4F:03:EA:69:C6:7D:1E:AD');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','5E:2D:3F:BF:08:97:D6:E7:67:47:3C:F0:02:1B:45:79:DD:D4:0F:B1:45:20:19:C5:4F:03:EA:69:C6:7D:1E:AD','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDNPOc/9zdub7JGbK90vfELT+8ySW/sC1oMia1d6oHwJ"]','2026-12-27T20:37:41.093+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','D4:BE:F5:69:82:5D:EC:02:63:FA:8C:EE:18:2D:72:1E:2B:2C:83:56:C6:45:80:7E:21:87:5C:E8:E3:43:0F:D4','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILV+3LlGetmn1Gde27hcpVvYkbUQEMwLiRdJOQxZ8N+e"]','2026-12-27T20:37:41.093+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','F8:17:0F:C6:EE:F9:EE:20:CB:63:B9:75:2E:B0:E0:70:E0:F6:66:32:C3:57:EE:FF:AD:E4:9C:49:2D:37:40:AB','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAZ365E/6LSZEPyinpo51BvZxdqnUzh+HfpV7zS6x3mL"]','2026-12-27T20:37:41.093+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-27T20:37:43.785+00:00','2026-12-27T20:37:43.785+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-27T20:37:40.131+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','It is in HA maintenance.','');
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: 100 on pve1.','');
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "", "serials": [], "product": "", "links": [], "disks": []}',NULL,0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-27T20:37:43.238+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-27T20:37:43.627+00:00',0);
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": true, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2026-12-27T20:37:53.087+00:00','done','','2026-12-27T20:38:09.235+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2026-12-27T20:37:50.651+00:00','{"packages": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "e9d305a97b971663", "free": 82439802880}, {"path": "/boot", "filesystem": "e9d305a97b971663", "free": 82439782400}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "restart_requested": false, "ceph": false}');
  INSERT INTO "recovery" VALUES(1,'FB197F99122B90FB',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,'',0,NULL);
  INSERT INTO "sign_in_links" VALUES(X'5E6E2784F360A523D8D12D0D3C3E9E9B2BFE3DC2849970563B1F8CB94A61F3AA','2026-12-27T20:37:39.755+00:00','2026-12-28T20:37:39.755+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2026-12-27T20:38:04.562+00:00','2026-12-27T20:38:09.214+00:00','done','no guest runs on pve3: you can shut it down',13,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Migrate its guests away','turn',1,'2026-12-27T20:37:57.079+00:00','2026-12-27T20:38:04.562+00:00','done','',12,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2026-12-27T20:37:53.216+00:00','2026-12-27T20:37:57.079+00:00','done','',10,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2026-12-27T20:37:53.087+00:00','2026-12-27T20:37:53.216+00:00','done','',10,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'A37F0B65445253DDBE9B926925AB9FC88A609773E92AA462D9E5B427400AAC90','2026-12-27T20:37:37.659+00:00','2026-12-27T20:37:39.855+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,0,0,NULL,0,NULL,'','',0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',16);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
