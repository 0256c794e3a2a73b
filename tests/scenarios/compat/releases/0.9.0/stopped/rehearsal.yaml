at: 1799060776
members:
- pve1
- pve2
- pve3
guests:
  101: pve3
  100: pve1
maintenance: []
contents: '{"guests": [{"vmid": 101, "node": "pve3", "type": "lxc", "name": "wiki", "status": "stopped", "template": false, "mac": "BC:24:11:00:00:01", "config": {"rootfs": "local-lvm:vm-101-disk-0", "onboot": "1"}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}, {"vmid": 100, "node": "pve1", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {"pve3 local-lvm:vm-101-disk-0": {"volid": "local-lvm:vm-101-disk-0", "node": "pve3", "data": "last write", "size": 1073741824, "logical_bytes": 0, "has_foreign_files": false, "restored_bytes": 0, "snapshots": {}, "snapshot_data": "", "is_declared": true}}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776,
  "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "local-lvm", "type": "lvmthin", "content": "images,rootdir", "nodes": [], "shared": false, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "nas", "type": "nfs", "content": "backup", "nodes": [], "shared": true, "size": 1099511627776, "free": {}, "counted": {}, "backups": {"nas:backup/vzdump-lxc-101-2026_01_01-03_00_00.tar.zst": 1799060774.22189}, "backup_details": {"nas:backup/vzdump-lxc-101-2026_01_01-03_00_00.tar.zst": {"config": {"rootfs": "local-lvm:vm-101-disk-0", "onboot": "1"}, "name": "wiki", "data": {"rootfs": "data of local-lvm:vm-101-disk-0"}}}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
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
    corosync_key: a39c5b3e64c3093c62c73053789428e7faed9160afe6c3ece7ee71379f9e6e31
    host_keys: 5a564efc8771f5cbe7fc37e2ef6081ef362ee7d71d99d46e85296b45e712f03a
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-04T11:06:12.675+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-04T11:06:12.739+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-04T11:06:12.822+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:kwA921VJH5A+hlrSdhptRoLcBeE6eRabH/OGmktI9S8 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-04T11:06:12.823+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:oaqadAnuAG1Q2JNefctaX+6PKaWWDNi294iV2Zhz+F0 of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-04T11:06:12.945+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-04T11:06:13.260+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-04T11:06:14.308+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:jZHMJJPYfPG1xq6op34l8VGnRgA64ErqBDNjSiLgQEA of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-04T11:06:15.149+00:00','rehearsal.started','info','rehearsal started by token environment: no disk is erased',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-04T11:06:15.392+00:00','update.verified','info','pve3 is online, and its services run',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-04T11:06:15.823+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-04T11:06:15.824+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-04T11:06:15.961+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-04T11:06:16.669+00:00','host.restarted','info','shutting down CT 101 (wiki), then rebooting pve3',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "07:7B:7D:A9:62:FE:43:AB:CA:06:58:30:6B:8F:FB:8C:45:76:6F:FD:02:AD:15:5D:17:44:EF:5F:44:91:A5:1C", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKDZUw4ZaUIAUZa+orFZhZLVBAtiCEvXQZmYACm4zVNu"], "guests": [100, 101]}');
  INSERT INTO "cluster_certificates" VALUES('9B:8F:1C:EE:D3:12:25:C7:04:4D:28:33:9C:B7:B7:98:6D:0B:88:FE:60:C6:1B:47:70:A9:99:EA:69:5F:7B:FA');
  INSERT INTO "cluster_certificates" VALUES('DF:60:50:BC:B9:3C:6C:0A:55:00:11:A1:00:40:78:1C:FC:C3:C6:A8:D8:AC:77:94:D6:F3:B7:26:9F:E2:2C:97');
  INSERT INTO "cluster_certificates" VALUES('07:7B:7D:A9:62:FE:43:AB:CA:06:58:30:6B:8F:FB:8C:45:76:6F:FD:02:AD:15:5D:17:44:EF:5F:44:91:A5:1C');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','07:7B:7D:A9:62:FE:43:AB:CA:06:58:30:6B:8F:FB:8C:45:76:6F:FD:02:AD:15:5D:17:44:EF:5F:44:91:A5:1C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKDZUw4ZaUIAUZa+orFZhZLVBAtiCEvXQZmYACm4zVNu"]','2027-01-04T11:06:12.796+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','DF:60:50:BC:B9:3C:6C:0A:55:00:11:A1:00:40:78:1C:FC:C3:C6:A8:D8:AC:77:94:D6:F3:B7:26:9F:E2:2C:97','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOxxJSVZzqpE/JXfnqebV+y3YnhhPrYTChhbmk+yhwXV"]','2027-01-04T11:06:12.796+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','9B:8F:1C:EE:D3:12:25:C7:04:4D:28:33:9C:B7:B7:98:6D:0B:88:FE:60:C6:1B:47:70:A9:99:EA:69:5F:7B:FA','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDRpqopjitRKdgIyKGIQ4JXmKrelDWP0yF/As7W3SAvP"]','2027-01-04T11:06:12.796+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-04T11:06:12.701+00:00','2027-01-04T11:06:12.701+00:00','2027-01-04T11:06:12.701+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-04T11:06:12.705+00:00','2027-01-04T11:06:12.715+00:00','2027-01-04T11:06:12.715+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-04T11:06:12.704+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-04T11:06:12.705+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-04T11:06:12.705+00:00','2027-01-04T11:06:12.715+00:00','2027-01-04T11:06:12.715+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-04T11:06:12.704+00:00','2027-01-04T11:06:12.705+00:00','2027-01-04T11:06:12.705+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-04T11:06:12.705+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-04T11:06:12.705+00:00','2027-01-04T11:06:12.715+00:00','2027-01-04T11:06:12.715+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-04T11:06:12.705+00:00','2027-01-04T11:06:12.715+00:00','2027-01-04T11:06:12.715+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-04T11:06:12.705+00:00','2027-01-04T11:06:15.741+00:00','2027-01-04T11:06:15.741+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-04T11:06:12.704+00:00','2027-01-04T11:06:15.785+00:00','2027-01-04T11:06:15.785+00:00',NULL,0,'');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-04T11:06:12.945+00:00','2027-01-04T11:06:12.945+00:00',NULL,NULL,'[]',NULL,'2027-01-04T17:06:16.699+00:00','',NULL,NULL,'{"kernel_arguments": [], "management_mac": null}');
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-04T11:06:12.739+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "known_guests" VALUES(101,'lxc','pve3','wiki');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'start_again','These guests were shut down for its reboot: CT 101 (wiki).','',NULL);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-04T11:06:15.149+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2027-01-04T11:06:16.541+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-04T11:06:12.935+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-04T11:06:12.944+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-04T11:06:14.411+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-04T11:06:15.741+00:00','2027-01-04T11:06:15.741+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-04T11:06:15.741+00:00','2027-01-04T11:06:15.741+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-04T11:06:15.741+00:00','2027-01-04T11:06:15.741+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','rehearsal','token environment','2027-01-04T11:06:15.149+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0);
  INSERT INTO "owed_guests" VALUES(1,'start_again','101');
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-04T11:06:15.202+00:00','{"packages": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "aa3fa813c18ddbfa", "free": 71921049600}, {"path": "/boot", "filesystem": "aa3fa813c18ddbfa", "free": 71921049600}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'3AACECD318F71455',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "rehearsals" VALUES(1,'{"mac": "02:00:00:00:01:03", "image": "proxmox-ve_9.2-1", "can_reboot": true, "disks": {"names": ["/dev/nvme0n1"], "chosen": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": [{"kind": "running_system", "label": "", "mount_point": ""}], "root_pool": []}], "chosen_from": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": [{"kind": "running_system", "label": "", "mount_point": ""}], "root_pool": []}], "boot": ""}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": []}, "asked_at": null, "loader": "", "nic": "", "driver": "", "product": "", "problem": ""}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,'101',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'A6EE74C3A890C4E7DD0BB79B633AA4564F5B6A1BD775C10B38737310B729C123','2027-01-04T11:06:12.708+00:00','2027-01-05T11:06:12.708+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,14,'arm_ha','Arm HA again','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,11,'check_kernel','Check its kernel','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'decide_restart','Check that it can reboot','check',1,'2027-01-04T11:06:15.160+00:00','2027-01-04T11:06:15.587+00:00','done','',8,0);
  INSERT INTO "steps" VALUES(1,7,'disarm_ha','Disarm HA for the time without quorum','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,17,'end_maintenance','End HA maintenance','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,15,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'leave_ha','Take the guests that cannot migrate from HA','check',1,'2027-01-04T11:06:15.587+00:00','2027-01-04T11:06:15.741+00:00','done','HA manages none of them',9,0);
  INSERT INTO "steps" VALUES(1,4,'move_guests','Migrate its running guests away','check',1,'2027-01-04T11:06:15.828+00:00','2027-01-04T11:06:16.139+00:00','done','',11,0);
  INSERT INTO "steps" VALUES(1,9,'rehearse_installer','Start the installer, and give it no answer','live',1,'2027-01-04T11:06:16.693+00:00',NULL,NULL,'',13,0);
  INSERT INTO "steps" VALUES(1,21,'report_rehearsal','Report the result','report',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'restart_member','Reboot it when the cluster can do without it','live',1,'2027-01-04T11:06:16.139+00:00','2027-01-04T11:06:16.693+00:00','done','',12,0);
  INSERT INTO "steps" VALUES(1,16,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,19,'return_guests','Migrate its guests back','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,18,'return_to_ha','Give its guests back to HA','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,13,'start_again','Start the guests that were shut down','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'start_maintenance','Start HA maintenance','check',1,'2027-01-04T11:06:15.741+00:00','2027-01-04T11:06:15.828+00:00','done','',9,0);
  INSERT INTO "steps" VALUES(1,5,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,12,'verify_member','Verify it as a node','return',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'wait_for_boot','Wait until it has started','live',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,20,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','check',1,'2027-01-04T11:06:15.149+00:00','2027-01-04T11:06:15.160+00:00','done','',8,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'75B2DA8569B0F0A2F4D0311FFC54FD54FEF52ADFB10C3D448217998A0124078C','2027-01-04T11:06:12.675+00:00','2027-01-04T11:06:12.714+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,1,0,'{"boot_id": "abb40932-f939-4def-b718-e3fbd9d03c24", "stopped": [], "working": ["corosync link 0", "bridge vmbr0"], "services": [], "down": [], "guests": [], "stops": [], "unread": []}',1,NULL,'6.17.2-1-pve','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',13);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
