at: 1798403825
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-27T20:36:42.815+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-27T20:36:45.066+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-27T20:36:46.555+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:eXgfF+Avetr8X6501Hl6NIq87mSKt5oJmBZAaf+2oLs of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-27T20:36:46.564+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:dlF1yFgP2p33wDBETiIq7oU+xYHw8tKCzZeuv8qPiyo of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-27T20:36:47.506+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-27T20:36:48.154+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-27T20:36:50.069+00:00','cluster.changed','warning','cluster node pve3 is offline',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-27T20:36:53.443+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:U1aTe56i8RTNdVwdAhSSI9TuUjE38+2mo2KfCWdPKTI of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-27T20:36:57.217+00:00','cluster.renewal_started','info','token environment started the restart of the cluster: pve3',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-27T20:37:05.295+00:00','restart.started','info','restart started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_certificates" VALUES('CD:E3:6E:0A:C4:49:79:87:6D:B1:B7:85:8B:4E:E6:EE:22:F9:C0:DD:BC:D9:6B:3B:C1:34:A5:DA:52:C4:51:CB');
  INSERT INTO "cluster_certificates" VALUES('D1:02:DF:E5:92:D2:A8:47:67:E5:57:C0:1F:50:68:6A:5A:AD:95:31:3E:10:E1:27:EC:C8:E1:EA:45:9A:42:12');
  INSERT INTO "cluster_certificates" VALUES('E5:7C:A1:D0:A8:E2:8A:2E:ED:D3:23:58:1F:BC:2D:45:50:23:00:3F:2B:85:03:09:28:07:C1:83:EA:F0:AF:37');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','E5:7C:A1:D0:A8:E2:8A:2E:ED:D3:23:58:1F:BC:2D:45:50:23:00:3F:2B:85:03:09:28:07:C1:83:EA:F0:AF:37','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOqRzsn6GpEP2wtJrpzWJKdr4RAV9y9f9b/dokOVzG3d"]','2026-12-27T20:36:46.014+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','D1:02:DF:E5:92:D2:A8:47:67:E5:57:C0:1F:50:68:6A:5A:AD:95:31:3E:10:E1:27:EC:C8:E1:EA:45:9A:42:12','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGrMNW2PWedprGsCPdnULCLE8IAgLqvc6RJ0lhTd9WgS"]','2026-12-27T20:36:46.014+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','CD:E3:6E:0A:C4:49:79:87:6D:B1:B7:85:8B:4E:E6:EE:22:F9:C0:DD:BC:D9:6B:3B:C1:34:A5:DA:52:C4:51:CB','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHGXpceg6PquPpki4T/ugVgkZNizqGiTtO3XhyvlDPJv"]','2026-12-27T20:36:46.014+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-27T20:36:47.506+00:00','2026-12-27T20:36:47.506+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-27T20:36:45.066+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-27T20:37:05.295+00:00');
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "", "serials": [], "product": "", "links": [], "disks": []}',NULL,0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-27T20:36:47.423+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-27T20:36:47.489+00:00',0);
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "operations" VALUES(1,1,'pve3','restart','token environment','2026-12-27T20:37:05.295+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2026-12-27T20:37:02.271+00:00','{"packages": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "e9d305a97b971663", "free": 82462384128}, {"path": "/boot", "filesystem": "e9d305a97b971663", "free": 82462380032}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "restart_requested": false, "ceph": false}');
  INSERT INTO "recovery" VALUES(1,'0CF47B2E7F52D5DC',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]');
  INSERT INTO "renewal_hosts" VALUES(1,0,1,0,NULL,NULL);
  INSERT INTO "renewals" VALUES(1,'token environment','2026-12-27T20:36:57.217+00:00',NULL,0,'','','restart','essentials','',1,0,NULL);
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,NULL,0,NULL);
  INSERT INTO "sign_in_links" VALUES(X'0788CD8A847CD51CAAE28D3664FD179765143C53FE77EA5D185EF9ECA3CCD329','2026-12-27T20:36:44.704+00:00','2026-12-28T20:36:44.704+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,13,'arm_ha','Arm HA again','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'check_kernel','Check its kernel','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'decide_restart','Check that it can restart','check',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'disarm_ha','Disarm HA for the time without quorum','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,16,'end_maintenance','End HA maintenance','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,14,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'leave_ha','Take the guests that cannot migrate from HA','check',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'move_guests','Migrate its running guests away','check',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'restart_member','Restart it when the cluster can do without it','restart',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,15,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,18,'return_guests','Migrate its guests back','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,17,'return_to_ha','Give its guests back to HA','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,12,'start_again','Start the guests that were shut down','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'start_maintenance','Start HA maintenance','check',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,11,'verify_member','Verify it as a node','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'wait_for_boot','Wait until it has started','restart',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,19,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','check',1,'2026-12-27T20:37:05.295+00:00',NULL,NULL,'',10,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'A37F0B65445253DDBE9B926925AB9FC88A609773E92AA462D9E5B427400AAC90','2026-12-27T20:36:42.815+00:00','2026-12-27T20:36:44.784+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,1,0,NULL,0,NULL,'','',0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',10);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
