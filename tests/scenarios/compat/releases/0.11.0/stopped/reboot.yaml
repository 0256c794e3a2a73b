at: 1799492050
members:
- pve1
- pve2
- pve3
guests:
  101: pve3
  100: pve1
maintenance: []
contents: '{"guests": [{"vmid": 101, "node": "pve3", "type": "lxc", "name": "wiki", "status": "stopped", "template": false, "mac": "BC:24:11:00:00:01", "config": {"rootfs": "local-lvm:vm-101-disk-0", "onboot": "1"}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}, {"vmid": 100, "node": "pve1", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {"pve3 local-lvm:vm-101-disk-0": {"volid": "local-lvm:vm-101-disk-0", "node": "pve3", "data": "last write", "size": 1073741824, "logical_bytes": 0, "has_foreign_files": false, "restored_bytes": 0, "snapshots": {}, "snapshot_data": "", "is_declared": true}}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776,
  "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "local-lvm", "type": "lvmthin", "content": "images,rootdir", "nodes": [], "shared": false, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "nas", "type": "nfs", "content": "backup", "nodes": [], "shared": true, "size": 1099511627776, "free": {}, "counted": {}, "backups": {"nas:backup/vzdump-lxc-101-2026_01_01-03_00_00.tar.zst": 1799492041.4083652}, "backup_details": {"nas:backup/vzdump-lxc-101-2026_01_01-03_00_00.tar.zst": {"config": {"rootfs": "local-lvm:vm-101-disk-0", "onboot": "1"}, "name": "wiki", "data": {"rootfs": "data of local-lvm:vm-101-disk-0"}}}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
cluster_files: {}
old_system:
  files:
    etc/systemd/system/pve-guests.service.d/provd-restart.conf: |
      [Service]
      ExecStart=
      ExecStart=/bin/sh /var/lib/provd-start-guests
    var/lib/provd-start-guests: |
      [ -z "101" ] || pvesh create "/nodes/pve3/startall" --force 1 --vms "101"
      qm list >"/node/run/provd-guests.qm"; pct list >"/node/run/provd-guests.pct"
      rm -f "/node/etc/systemd/system/pve-guests.service.d/provd-restart.conf" "/node/var/lib/provd-start-guests"
  key_name: authkey
  disabled_units: []
  digests:
    corosync_key: cf4cf615881f5c71def23b15602c69b00357cdc6ccfe84edb0f1751b93169cbc
    host_keys: afc7228520e96ed1fa9869245b7ee4adc129d7db0116c5bac7d58c34353fd187
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:53:58.934+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:53:59.128+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:53:59.438+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:09hcY7ruof6oNK7l4o2Lb4yFhyVlY5iQUCJdkN21FTg of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:53:59.443+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:azUDgyrv5+rCz1mxq1KaBdQvhkLbggdgpfnYZlJ+vXM of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:53:59.971+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:54:00.316+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:54:01.672+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:IuLCYuKtGaBOXVBwtm/SV3WS/+5dk/EOo0sp+Hl4efE of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:54:03.085+00:00','restart.started','info','reboot started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:54:04.152+00:00','update.verified','info','pve3 is online, and its services run',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:54:05.898+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:54:05.906+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-09T10:54:06.788+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-09T10:54:09.605+00:00','host.restarted','info','shutting down CT 101 (wiki), then rebooting pve3',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-09T10:54:09.692+00:00','operation.waits','info','waiting until pve3 has rebooted',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "0A:4B:35:C3:16:45:D2:B4:7E:05:56:AC:84:1F:A4:76:5F:34:11:76:2E:19:CC:A5:9E:31:47:26:FA:66:0F:10", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMF+4IhNIcgX9/1pdtMBL0OS9H6/auVuo6IIMRbZdVrJ"], "guests": [100, 101]}');
  INSERT INTO "cluster_certificates" VALUES('DC:D7:FC:48:D2:C0:99:40:74:E0:41:48:BA:02:76:02:6C:72:72:55:1A:5A:2C:49:B0:1D:D0:6B:F9:D0:79:10');
  INSERT INTO "cluster_certificates" VALUES('E9:A1:3A:FC:2C:51:41:5C:09:70:77:44:26:DB:34:B2:45:61:CD:F7:0C:EE:82:BD:9E:F0:54:19:D0:21:54:EC');
  INSERT INTO "cluster_certificates" VALUES('0A:4B:35:C3:16:45:D2:B4:7E:05:56:AC:84:1F:A4:76:5F:34:11:76:2E:19:CC:A5:9E:31:47:26:FA:66:0F:10');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','0A:4B:35:C3:16:45:D2:B4:7E:05:56:AC:84:1F:A4:76:5F:34:11:76:2E:19:CC:A5:9E:31:47:26:FA:66:0F:10','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMF+4IhNIcgX9/1pdtMBL0OS9H6/auVuo6IIMRbZdVrJ"]','2027-01-09T10:53:59.297+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','E9:A1:3A:FC:2C:51:41:5C:09:70:77:44:26:DB:34:B2:45:61:CD:F7:0C:EE:82:BD:9E:F0:54:19:D0:21:54:EC','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGvv5m7ALn5VSzQWw0Wd1jOJKTvDzRP3XjlLh/fp1heL"]','2027-01-09T10:53:59.297+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','DC:D7:FC:48:D2:C0:99:40:74:E0:41:48:BA:02:76:02:6C:72:72:55:1A:5A:2C:49:B0:1D:D0:6B:F9:D0:79:10','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHkXLnsvgFiXN3EJdyk1tclSSMSmv2mu7F92SbWgIx4Z"]','2027-01-09T10:53:59.297+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:53:59.025+00:00','2027-01-09T10:53:59.025+00:00','2027-01-09T10:53:59.025+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:53:59.035+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:53:59.035+00:00','2027-01-09T10:53:59.036+00:00','2027-01-09T10:53:59.036+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:53:59.034+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:53:59.035+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:53:59.035+00:00','2027-01-09T10:53:59.055+00:00','2027-01-09T10:53:59.055+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:53:59.035+00:00','2027-01-09T10:53:59.055+00:00','2027-01-09T10:53:59.055+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:53:59.035+00:00','2027-01-09T10:53:59.055+00:00','2027-01-09T10:53:59.055+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:53:59.035+00:00','2027-01-09T10:53:59.055+00:00','2027-01-09T10:53:59.055+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:53:59.035+00:00','2027-01-09T10:54:02.531+00:00','2027-01-09T10:54:02.531+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:53:59.035+00:00','2027-01-09T10:54:02.924+00:00','2027-01-09T10:54:02.924+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('snapshots','pve3','2027-01-09T10:54:09.064+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve2','2027-01-09T10:54:09.064+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve3','2027-01-09T10:54:09.064+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('forecast','','2027-01-09T10:54:09.065+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve1','2027-01-09T10:54:09.064+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('servers','','2027-01-09T10:54:09.064+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('hardware','','2027-01-09T10:54:09.098+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('updates','pve3','2027-01-09T10:54:09.065+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('replication_jobs','','2027-01-09T10:54:09.046+00:00','2027-01-09T10:54:09.099+00:00','2027-01-09T10:54:09.099+00:00',NULL,0,'');
  INSERT INTO "holds" VALUES(1,'end_maintenance','maintenance','pve3','',1,'start_maintenance');
  INSERT INTO "holds" VALUES(1,'return_guests','guest_away','100','{"node": "pve1", "may_restart": false}',1,'move_guests');
  INSERT INTO "holds" VALUES(1,'start_again','stopped','101','running',1,'restart_member');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:53:59.971+00:00','2027-01-09T10:53:59.971+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:53:59.128+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "known_guests" VALUES(101,'lxc','pve3','wiki');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL,1);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL,1);
  INSERT INTO "leftovers" VALUES(1,'start_again','These guests were shut down for its reboot: CT 101 (wiki).','',NULL,1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:54:03.085+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2027-01-09T10:54:09.179+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:53:59.824+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:53:59.866+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:54:03.212+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:54:02.498+00:00','2027-01-09T10:54:02.498+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:54:02.498+00:00','2027-01-09T10:54:02.498+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:54:02.498+00:00','2027-01-09T10:54:02.498+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','restart','token environment','2027-01-09T10:54:03.085+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-09T10:54:03.557+00:00','{"packages": [], "removed_manual": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "1a7dd98a317db059", "free": 81665736704}, {"path": "/boot", "filesystem": "1a7dd98a317db059", "free": 81665736704}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'B5AF4CEA103B44BF',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','','','101',0,NULL,NULL);
  INSERT INTO "steps" VALUES(1,14,'arm_ha','Arm HA again','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,11,'check_kernel','Check its kernel','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'decide_restart','Check that it can reboot','check',1,'2027-01-09T10:54:03.369+00:00','2027-01-09T10:54:04.908+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,8,'disarm_ha','Disarm HA for the time without quorum','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,17,'end_maintenance','End HA maintenance','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,15,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'leave_ha','Take the guests that cannot migrate from HA','check',1,'2027-01-09T10:54:04.908+00:00','2027-01-09T10:54:05.526+00:00','done','HA manages none of them',9,0,1);
  INSERT INTO "steps" VALUES(1,5,'move_guests','Migrate its running guests away','check',1,'2027-01-09T10:54:05.938+00:00','2027-01-09T10:54:07.697+00:00','done','',11,0,0);
  INSERT INTO "steps" VALUES(1,1,'note_state','Note its versions and guests','check',1,'2027-01-09T10:54:03.129+00:00','2027-01-09T10:54:03.369+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,22,'record_result','Record what has changed','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,21,'remove_kernels','Remove old kernels','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,9,'restart_member','Reboot it when the cluster can do without it','restart',1,'2027-01-09T10:54:07.697+00:00','2027-01-09T10:54:09.682+00:00','done','',12,0,0);
  INSERT INTO "steps" VALUES(1,16,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,19,'return_guests','Migrate its guests back','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,18,'return_to_ha','Give its guests back to HA','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,13,'start_again','Start the guests that were shut down','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'start_maintenance','Start HA maintenance','check',1,'2027-01-09T10:54:05.526+00:00','2027-01-09T10:54:05.938+00:00','done','',9,0,0);
  INSERT INTO "steps" VALUES(1,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,12,'verify_member','Verify it as a node','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,10,'wait_for_boot','Wait until it has started','restart',1,'2027-01-09T10:54:09.682+00:00',NULL,NULL,'',13,0,0);
  INSERT INTO "steps" VALUES(1,20,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','check',1,'2027-01-09T10:54:03.085+00:00','2027-01-09T10:54:03.129+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:53:58.934+00:00','2027-01-09T10:53:59.055+00:00',NULL,'admin',NULL);
  INSERT INTO "update_results" VALUES(1,'{"packages": [], "unfinished": [], "old_kernel": null, "new_kernel": null, "restarted": null, "guests": null, "running": [], "kept_files": [], "is_partial": true}','{"node": "pve3", "run_name": "1-20270109105403", "first": {"boot_id": "8494d85b-e38d-4572-9fb4-255d63bc480e", "kernel": "6.17.2-1-pve", "versions": {"proxmox-ve": "9.1.0", "pve-manager": "9.1.4", "pve-container": "6.0.18", "pve-qemu-kvm": "10.1.2-3", "qemu-server": "9.1.1", "proxmox-kernel-6.17.2-1-pve-signed": "6.17.2-1"}, "unfinished": [], "offered": {}, "tasks": [], "is_busy": false, "stops_guests": false, "processes": {}}, "last": {"boot_id": "8494d85b-e38d-4572-9fb4-255d63bc480e", "kernel": "6.17.2-1-pve", "versions": {"proxmox-ve": "9.1.0", "pve-manager": "9.1.4", "pve-container": "6.0.18", "pve-qemu-kvm": "10.1.2-3", "qemu-server": "9.1.1", "proxmox-kernel-6.17.2-1-pve-signed": "6.17.2-1"}, "unfinished": [], "offered": {}, "tasks": [{"upid": "UPID:pve3:00000000:00000000:6B4211CE:qmigrate:100:root@pam:", "vmid": 100, "verb": "migrate", "began": 1799492046, "ended": 1799492046, "succeeded": true}], "is_busy": false, "stops_guests": false, "processes": {}}, "guests": [{"vmid": 100, "kind": "qemu", "node": "pve3", "name": "guest100", "status": "running", "template": false}, {"vmid": 101, "kind": "lxc", "node": "pve3", "name": "wiki", "status": "running", "template": false}], "may_restart": [], "awaited": null}');
  INSERT INTO "updates" VALUES(1,1,0,'{"boot_id": "8494d85b-e38d-4572-9fb4-255d63bc480e", "stopped": [], "working": ["corosync link 0", "bridge vmbr0"], "services": [], "down": [], "guests": [], "stops": [], "unread": []}',1,NULL,'6.17.2-1-pve','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',14);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
