at: 1798249019
members:
- pve1
- pve2
- pve3
guests:
  100: pve3
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-26T01:36:40.363+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-26T01:36:41.257+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-26T01:36:42.253+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:qs1CJokAQXU+G9FsXoA2YgTiLkB4WeE9zDLYUGinfS8 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-26T01:36:42.259+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:MuGw/vxvwXy33Nrx93nkSvN2BPfALQYiISFdHSOFHjc of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-26T01:36:43.191+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-26T01:36:43.651+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-26T01:36:45.060+00:00','cluster.changed','warning','cluster member pve3 is offline',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-26T01:36:46.532+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:zzC1Uy34C5PNfAAZozynK8MSYbHRKaZ21Zx/+ZMWT5E of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-26T01:36:47.962+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-26T01:36:48.525+00:00','maintenance.started','info','pve3 is in HA maintenance: HA moves its services away',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-26T01:36:48.712+00:00','maintenance.drained','info','HA moved all services away from pve3',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(12,'2026-12-26T01:36:49.803+00:00','guest.moves','info','migrating 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-26T01:36:51.084+00:00','maintenance.drained','info','no guest runs on pve3: you can shut it down',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(14,'2026-12-26T01:36:51.153+00:00','operation.done','info','maintenance of pve3 done',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-26T01:36:53.203+00:00','cluster.changed','info','cluster member pve3 is online again or was removed',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(16,'2026-12-26T01:36:54.025+00:00','maintenance.end_requested','info','return started by token environment',1,'pve3',2,NULL,NULL);
  INSERT INTO "activity" VALUES(17,'2026-12-26T01:36:55.380+00:00','update.verified','info','pve3 is online, and its services run',1,'pve3',2,NULL,NULL);
  INSERT INTO "activity" VALUES(18,'2026-12-26T01:36:55.852+00:00','maintenance.ended','info','HA maintenance of pve3 has ended',1,'pve3',2,NULL,NULL);
  INSERT INTO "activity" VALUES(19,'2026-12-26T01:36:56.935+00:00','guest.moves','info','migrating 100 (guest100) from pve1 to pve3',1,'pve3',2,NULL,NULL);
  INSERT INTO "activity" VALUES(20,'2026-12-26T01:36:57.622+00:00','operation.done','info','return of pve3 done',1,'pve3',2,NULL,NULL);
  INSERT INTO "activity" VALUES(21,'2026-12-26T01:36:59.773+00:00','update.started','info','update started by token environment',1,'pve3',3,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','0B:2D:A8:59:F7:74:F5:D2:48:9A:D3:7F:09:A8:F3:F5:46:77:41:B1:3F:19:AB:0E:39:B1:14:46:99:AA:87:B9','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGxByFQGfwx+KSht6sVxi+Q7IDmqOAEzKOkRX1khTU8l"]','2026-12-26T01:36:41.985+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','27:40:D9:12:AC:71:03:C6:6A:39:4A:F9:F3:6B:01:5F:6A:6A:82:EC:7F:0A:C1:A2:15:96:F5:71:91:AF:80:A4','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJjaIpHIW5FfhBlnaRfRjbu5MGuJoaSjpQAF6bRUHa9w"]','2026-12-26T01:36:41.985+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','6C:80:2B:A7:73:72:51:FB:A5:13:0D:AC:A4:75:77:38:71:2C:5B:76:4D:7E:EF:9F:60:14:9C:73:24:67:99:F7','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAC+/ihuYaOkvPilNBG7YtNL+OpjeEjHJIFbLvdqBIII"]','2026-12-26T01:36:41.985+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "departures" VALUES(2,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "departures" VALUES(3,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-26T01:36:43.191+00:00','2026-12-26T01:36:43.191+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-26T01:36:41.257+00:00',1);
  INSERT INTO "locks" VALUES('host/1',3,'2026-12-26T01:36:59.773+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-26T01:36:42.995+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-26T01:36:43.152+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-26T01:36:54.062+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2026-12-26T01:36:47.962+00:00','done','','2026-12-26T01:36:51.153+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "operations" VALUES(2,1,'pve3','return','token environment','2026-12-26T01:36:54.025+00:00','done','','2026-12-26T01:36:57.622+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "operations" VALUES(3,1,'pve3','update','token environment','2026-12-26T01:36:59.773+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2026-12-26T01:36:59.766+00:00','{"packages": [{"name": "proxmox-kernel-6.17.4-2-pve-signed", "old": "", "new": "6.17.4-2"}, {"name": "proxmox-kernel-6.17", "old": "6.17.2-1", "new": "6.17.4-2"}], "digest": "3155792874-104", "held_back": 0, "download": 124000000, "growth": 574000000, "space": [{"path": "/usr", "filesystem": "888f4c78edd0593f", "free": 78352674816}, {"path": "/var/cache/apt/archives", "filesystem": "888f4c78edd0593f", "free": 78352674816}, {"path": "/boot", "filesystem": "888f4c78edd0593f", "free": 78352674816}], "repository_errors": [], "apt_errors": [], "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "", "kernel_pinned": false, "restart_requested": false, "ceph": false, "qdevice": false}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'');
  INSERT INTO "safeguards" VALUES(2,0,0,0,'');
  INSERT INTO "safeguards" VALUES(3,0,0,0,'');
  INSERT INTO "sign_in_links" VALUES(X'74095D083DA8FA4FE4B5447124BD35E68F7BDEB483CD55BD901D1BF17C82B944','2026-12-26T01:36:40.971+00:00','2026-12-27T01:36:40.971+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2026-12-26T01:36:50.628+00:00','2026-12-26T01:36:51.113+00:00','done','no guest runs on pve3: you can shut it down',12,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Move its guests away','turn',1,'2026-12-26T01:36:48.756+00:00','2026-12-26T01:36:50.628+00:00','done','',11,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2026-12-26T01:36:48.009+00:00','2026-12-26T01:36:48.756+00:00','done','',9,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other members','turn',1,'2026-12-26T01:36:47.962+00:00','2026-12-26T01:36:48.009+00:00','done','',9,0);
  INSERT INTO "steps" VALUES(2,4,'end_maintenance','End HA maintenance','return',1,'2026-12-26T01:36:55.426+00:00','2026-12-26T01:36:55.903+00:00','done','',17,0);
  INSERT INTO "steps" VALUES(2,2,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,3,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,5,'return_guests','Move its guests back','return',1,'2026-12-26T01:36:55.903+00:00','2026-12-26T01:36:57.606+00:00','done','',18,0);
  INSERT INTO "steps" VALUES(2,1,'verify_member','Verify it as a member','return',1,'2026-12-26T01:36:54.086+00:00','2026-12-26T01:36:55.426+00:00','done','',16,0);
  INSERT INTO "steps" VALUES(2,6,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,0,'wait_for_turn','Wait for other members','return',1,'2026-12-26T01:36:54.025+00:00','2026-12-26T01:36:54.086+00:00','done','',16,0);
  INSERT INTO "steps" VALUES(3,11,'check_kernel','Check its kernel','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,1,'check_updates','Check the updates','packages',1,'2026-12-26T01:36:59.784+00:00',NULL,NULL,'',21,0);
  INSERT INTO "steps" VALUES(3,3,'decide_restart','Check whether it needs a restart','packages',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,14,'end_maintenance','End HA maintenance','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,12,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,7,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,2,'install_updates','Install the updates','packages',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,5,'move_guests','Move its running guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,8,'restart_member','Restart it when the cluster can do without it','restart',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,13,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,15,'return_guests','Move its guests back','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,4,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,10,'verify_member','Verify it as a member','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,9,'wait_for_boot','Wait until it has started','restart',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,16,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,0,'wait_for_turn','Wait for other members','packages',1,'2026-12-26T01:36:59.773+00:00','2026-12-26T01:36:59.784+00:00','done','',21,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'52A8A8B8D7362D1CFBA40AD9FA07206F0BBE2C0B0EA207F7132B3836CB64DFFD','2026-12-26T01:36:40.363+00:00','2026-12-26T01:36:41.010+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,0,0,NULL);
  INSERT INTO "updates" VALUES(2,0,0,NULL);
  INSERT INTO "updates" VALUES(3,1,0,NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',3);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',21);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
