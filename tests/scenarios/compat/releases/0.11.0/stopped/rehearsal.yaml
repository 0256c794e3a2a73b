at: 1799491984
members:
- pve1
- pve2
- pve3
guests:
  101: pve3
  100: pve1
maintenance: []
contents: '{"guests": [{"vmid": 101, "node": "pve3", "type": "lxc", "name": "wiki", "status": "stopped", "template": false, "mac": "BC:24:11:00:00:01", "config": {"rootfs": "local-lvm:vm-101-disk-0", "onboot": "1"}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}, {"vmid": 100, "node": "pve1", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {"pve3 local-lvm:vm-101-disk-0": {"volid": "local-lvm:vm-101-disk-0", "node": "pve3", "data": "last write", "size": 1073741824, "logical_bytes": 0, "has_foreign_files": false, "restored_bytes": 0, "snapshots": {}, "snapshot_data": "", "is_declared": true}}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776,
  "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "local-lvm", "type": "lvmthin", "content": "images,rootdir", "nodes": [], "shared": false, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "nas", "type": "nfs", "content": "backup", "nodes": [], "shared": true, "size": 1099511627776, "free": {}, "counted": {}, "backups": {"nas:backup/vzdump-lxc-101-2026_01_01-03_00_00.tar.zst": 1799491973.5694413}, "backup_details": {"nas:backup/vzdump-lxc-101-2026_01_01-03_00_00.tar.zst": {"config": {"rootfs": "local-lvm:vm-101-disk-0", "onboot": "1"}, "name": "wiki", "data": {"rootfs": "data of local-lvm:vm-101-disk-0"}}}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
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
    corosync_key: cb741c1a06c14f36d2c5dc6e18f6fea3cd04d9306b34bb27ab429bbcedce0d16
    host_keys: c24c607cc6aa52348ec2645a1420000e38c4f6d90b3900aef3934dbeb836ccd1
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:52:50.776+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:52:51.000+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:52:51.351+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:PV6+2gLxV6S0tOiTUl10gPlayXNSBRKj4mp/qntkqh4 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:52:51.390+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:kBgwTYCmruvi+mDSsuR6a5fFc9kTsEGnUt+t4pSv15A of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:52:52.039+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:52:52.415+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:52:54.434+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:OGnwVWlD2tAeUQYYvFqUtWpZFgMZ6NBlIeBr/oKFsxw of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:52:58.229+00:00','rehearsal.started','info','rehearsal started by token environment: no disk is erased',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:52:59.041+00:00','update.verified','info','pve3 is online, and its services run',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:53:00.546+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:53:00.555+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-09T10:53:01.341+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-09T10:53:03.827+00:00','host.restarted','info','shutting down CT 101 (wiki), then rebooting pve3',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "FE:CD:CC:17:F9:EC:C6:FD:70:AA:28:DF:ED:EB:75:28:B3:BD:88:F1:7E:61:1D:36:49:74:EF:64:2B:5A:FB:F7", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAII4CVTahpLaqBlIyqxJbo2LYw2Cyk5pAncoTOAlxs5Gx"], "guests": [100, 101]}');
  INSERT INTO "cluster_certificates" VALUES('12:D9:82:C6:B6:CC:0C:B4:CB:0A:CA:25:8B:61:2E:5A:F6:58:5A:65:C1:6B:AC:25:16:BF:76:3C:39:BC:C1:2F');
  INSERT INTO "cluster_certificates" VALUES('16:E6:24:60:0E:E4:7E:86:A9:6A:68:03:C7:AE:BA:69:AF:1E:73:B7:26:A7:96:15:ED:72:ED:64:DC:9A:27:0C');
  INSERT INTO "cluster_certificates" VALUES('FE:CD:CC:17:F9:EC:C6:FD:70:AA:28:DF:ED:EB:75:28:B3:BD:88:F1:7E:61:1D:36:49:74:EF:64:2B:5A:FB:F7');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','FE:CD:CC:17:F9:EC:C6:FD:70:AA:28:DF:ED:EB:75:28:B3:BD:88:F1:7E:61:1D:36:49:74:EF:64:2B:5A:FB:F7','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAII4CVTahpLaqBlIyqxJbo2LYw2Cyk5pAncoTOAlxs5Gx"]','2027-01-09T10:52:51.236+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','16:E6:24:60:0E:E4:7E:86:A9:6A:68:03:C7:AE:BA:69:AF:1E:73:B7:26:A7:96:15:ED:72:ED:64:DC:9A:27:0C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAOLqandS+n1g492Abzh5gBlQ8nYUlMK3a0RY5DNf7DC"]','2027-01-09T10:52:51.236+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','12:D9:82:C6:B6:CC:0C:B4:CB:0A:CA:25:8B:61:2E:5A:F6:58:5A:65:C1:6B:AC:25:16:BF:76:3C:39:BC:C1:2F','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIM4/C5e5P9fAmUW9Lr5EA7hNkoaELPVN/yACCjFJ37b5"]','2027-01-09T10:52:51.236+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:52:50.868+00:00','2027-01-09T10:52:50.868+00:00','2027-01-09T10:52:50.868+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:52:50.873+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:52:50.878+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:52:50.878+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:52:50.877+00:00','2027-01-09T10:52:50.878+00:00','2027-01-09T10:52:50.878+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:52:50.878+00:00','2027-01-09T10:52:50.907+00:00','2027-01-09T10:52:50.907+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:52:50.878+00:00','2027-01-09T10:52:50.907+00:00','2027-01-09T10:52:50.907+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:52:50.878+00:00','2027-01-09T10:52:50.907+00:00','2027-01-09T10:52:50.907+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:52:50.878+00:00','2027-01-09T10:52:50.907+00:00','2027-01-09T10:52:50.907+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:52:50.878+00:00','2027-01-09T10:52:54.175+00:00','2027-01-09T10:52:54.175+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:52:50.873+00:00','2027-01-09T10:52:54.486+00:00','2027-01-09T10:52:54.486+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('hardware','','2027-01-09T10:53:00.901+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve3','2027-01-09T10:53:00.893+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve2','2027-01-09T10:53:00.893+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve1','2027-01-09T10:53:00.893+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('servers','','2027-01-09T10:53:00.893+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('forecast','','2027-01-09T10:53:00.893+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('updates','pve3','2027-01-09T10:53:00.893+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('snapshots','pve3','2027-01-09T10:53:00.892+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('replication_jobs','','2027-01-09T10:53:00.892+00:00','2027-01-09T10:53:00.904+00:00','2027-01-09T10:53:00.904+00:00',NULL,0,'');
  INSERT INTO "holds" VALUES(1,'end_maintenance','maintenance','pve3','',1,'start_maintenance');
  INSERT INTO "holds" VALUES(1,'return_guests','guest_away','100','{"node": "pve1", "may_restart": false}',1,'move_guests');
  INSERT INTO "holds" VALUES(1,'start_again','stopped','101','running',1,'restart_member');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:52:52.039+00:00','2027-01-09T10:52:52.039+00:00',NULL,NULL,'[]',NULL,'2027-01-09T16:53:03.938+00:00','',NULL,NULL,'{"kernel_arguments": [], "management_mac": null}','{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:52:51.000+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "known_guests" VALUES(101,'lxc','pve3','wiki');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL,1);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL,1);
  INSERT INTO "leftovers" VALUES(1,'start_again','These guests were shut down for its reboot: CT 101 (wiki).','',NULL,1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:52:58.229+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2027-01-09T10:53:03.338+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:52:51.794+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:52:51.867+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:52:54.936+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:52:54.165+00:00','2027-01-09T10:52:54.165+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:52:54.165+00:00','2027-01-09T10:52:54.165+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:52:54.165+00:00','2027-01-09T10:52:54.165+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','rehearsal','token environment','2027-01-09T10:52:58.229+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-09T10:52:58.449+00:00','{"packages": [], "removed_manual": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "1a7dd98a317db059", "free": 81763581952}, {"path": "/boot", "filesystem": "1a7dd98a317db059", "free": 81763581952}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'83B52BC93C435CBE',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "rehearsals" VALUES(1,'{"mac": "02:00:00:00:01:03", "image": "proxmox-ve_9.2-1", "can_reboot": true, "disks": {"names": ["/dev/nvme0n1"], "chosen": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": [{"kind": "running_system", "label": "", "mount_point": ""}], "root_pool": []}], "chosen_from": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": [{"kind": "running_system", "label": "", "mount_point": ""}], "root_pool": []}], "boot": ""}, "expects_list": true, "boots_original": false, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": [], "accepted": null}, "asked_at": null, "loader": "", "nic": "", "driver": "", "product": "", "problem": "", "advice": []}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','','','101',0,NULL,NULL);
  INSERT INTO "steps" VALUES(1,14,'arm_ha','Arm HA again','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,11,'check_kernel','Check its kernel','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'decide_restart','Check that it can reboot','check',1,'2027-01-09T10:52:58.270+00:00','2027-01-09T10:52:59.897+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,7,'disarm_ha','Disarm HA for the time without quorum','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,17,'end_maintenance','End HA maintenance','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,15,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'leave_ha','Take the guests that cannot migrate from HA','check',1,'2027-01-09T10:52:59.897+00:00','2027-01-09T10:53:00.312+00:00','done','HA manages none of them',9,0,1);
  INSERT INTO "steps" VALUES(1,4,'move_guests','Migrate its running guests away','check',1,'2027-01-09T10:53:00.574+00:00','2027-01-09T10:53:02.110+00:00','done','',11,0,0);
  INSERT INTO "steps" VALUES(1,9,'rehearse_installer','Start the installer, and give it no answer','live',1,'2027-01-09T10:53:03.926+00:00',NULL,NULL,'',13,0,0);
  INSERT INTO "steps" VALUES(1,21,'report_rehearsal','Report the result','report',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'restart_member','Reboot it when the cluster can do without it','live',1,'2027-01-09T10:53:02.110+00:00','2027-01-09T10:53:03.926+00:00','done','',12,0,0);
  INSERT INTO "steps" VALUES(1,16,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,19,'return_guests','Migrate its guests back','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,18,'return_to_ha','Give its guests back to HA','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,13,'start_again','Start the guests that were shut down','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'start_maintenance','Start HA maintenance','check',1,'2027-01-09T10:53:00.312+00:00','2027-01-09T10:53:00.574+00:00','done','',9,0,0);
  INSERT INTO "steps" VALUES(1,5,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,12,'verify_member','Verify it as a node','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,10,'wait_for_boot','Wait until it has started','live',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,20,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','check',1,'2027-01-09T10:52:58.229+00:00','2027-01-09T10:52:58.270+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:52:50.776+00:00','2027-01-09T10:52:50.906+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,1,0,'{"boot_id": "36966625-712e-4cf5-8cb5-9af7066509c5", "stopped": [], "working": ["corosync link 0", "bridge vmbr0"], "services": [], "down": [], "guests": [], "stops": [], "unread": []}',1,NULL,'6.17.2-1-pve','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',13);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
