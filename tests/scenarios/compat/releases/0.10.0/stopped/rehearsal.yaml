at: 1799145955
members:
- pve1
- pve2
- pve3
guests:
  101: pve3
  100: pve1
maintenance: []
contents: '{"guests": [{"vmid": 101, "node": "pve3", "type": "lxc", "name": "wiki", "status": "stopped", "template": false, "mac": "BC:24:11:00:00:01", "config": {"rootfs": "local-lvm:vm-101-disk-0", "onboot": "1"}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}, {"vmid": 100, "node": "pve1", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {"pve3 local-lvm:vm-101-disk-0": {"volid": "local-lvm:vm-101-disk-0", "node": "pve3", "data": "last write", "size": 1073741824, "logical_bytes": 0, "has_foreign_files": false, "restored_bytes": 0, "snapshots": {}, "snapshot_data": "", "is_declared": true}}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776,
  "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "local-lvm", "type": "lvmthin", "content": "images,rootdir", "nodes": [], "shared": false, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "nas", "type": "nfs", "content": "backup", "nodes": [], "shared": true, "size": 1099511627776, "free": {}, "counted": {}, "backups": {"nas:backup/vzdump-lxc-101-2026_01_01-03_00_00.tar.zst": 1799145952.5720274}, "backup_details": {"nas:backup/vzdump-lxc-101-2026_01_01-03_00_00.tar.zst": {"config": {"rootfs": "local-lvm:vm-101-disk-0", "onboot": "1"}, "name": "wiki", "data": {"rootfs": "data of local-lvm:vm-101-disk-0"}}}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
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
    corosync_key: f96c0a4e1db1fb6fec7b2b019e2862c81af3fc62e3bb2a00f941821fd2297341
    host_keys: ca7d553ccb0a138a6fa781db9a933ab3eec1068ffa9f6250eff7c5216418749e
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:45:50.760+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:45:50.832+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:45:51.001+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:7TiaTso2jRXR5loREfcf33vGwv4pEm2VaAROVGpdGCg of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:45:51.002+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:/dzMfWuoaM44ahNSU7RIFjyFT3QtbpgLufwc4B2lWkY of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:45:51.231+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:45:51.562+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:45:52.677+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:TisfWEe1iZ+/1gNVkbQD2xGpcUZDxXLXhZoNamtnCj0 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:45:53.779+00:00','rehearsal.started','info','rehearsal started by token environment: no disk is erased',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-05T10:45:54.093+00:00','update.verified','info','pve3 is online, and its services run',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-05T10:45:54.529+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-05T10:45:54.530+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-05T10:45:54.717+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-05T10:45:55.542+00:00','host.restarted','info','shutting down CT 101 (wiki), then rebooting pve3',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "72:8C:91:B5:92:57:D4:53:3D:8B:87:EE:2D:CD:21:FF:23:A6:EE:01:BB:41:AD:58:CE:3E:0C:58:90:BC:3E:39", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINVMzL2R29H8qnWEMtdIPE2wgipIiZpcT5rDnXWVcO00"], "guests": [100, 101]}');
  INSERT INTO "cluster_certificates" VALUES('45:22:54:93:CA:35:BB:12:E7:6B:A7:1B:8D:9F:39:E4:C9:7A:06:EC:D3:90:BF:F0:67:5F:2B:64:63:13:23:BC');
  INSERT INTO "cluster_certificates" VALUES('AC:63:94:A6:CC:5F:14:7C:84:A4:FF:1C:66:EE:7B:81:CB:2F:7C:38:88:E8:7E:52:DA:84:BF:95:E9:A6:85:4E');
  INSERT INTO "cluster_certificates" VALUES('72:8C:91:B5:92:57:D4:53:3D:8B:87:EE:2D:CD:21:FF:23:A6:EE:01:BB:41:AD:58:CE:3E:0C:58:90:BC:3E:39');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','72:8C:91:B5:92:57:D4:53:3D:8B:87:EE:2D:CD:21:FF:23:A6:EE:01:BB:41:AD:58:CE:3E:0C:58:90:BC:3E:39','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINVMzL2R29H8qnWEMtdIPE2wgipIiZpcT5rDnXWVcO00"]','2027-01-05T10:45:50.941+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','AC:63:94:A6:CC:5F:14:7C:84:A4:FF:1C:66:EE:7B:81:CB:2F:7C:38:88:E8:7E:52:DA:84:BF:95:E9:A6:85:4E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIELepQfYbPZdw+h2lEqVgoDFp48VsWGU3JtG9OzePo4D"]','2027-01-05T10:45:50.941+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','45:22:54:93:CA:35:BB:12:E7:6B:A7:1B:8D:9F:39:E4:C9:7A:06:EC:D3:90:BF:F0:67:5F:2B:64:63:13:23:BC','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINxIO7mKx057rR2jrNdpvVQKAdgVXBNxOtc/Zdf+/ZUJ"]','2027-01-05T10:45:50.941+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:45:50.787+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:45:50.787+00:00','2027-01-05T10:45:50.788+00:00','2027-01-05T10:45:50.788+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:45:50.787+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:45:50.785+00:00','2027-01-05T10:45:50.785+00:00','2027-01-05T10:45:50.785+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:45:50.787+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:45:50.788+00:00','2027-01-05T10:45:50.798+00:00','2027-01-05T10:45:50.798+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:45:50.787+00:00','2027-01-05T10:45:50.797+00:00','2027-01-05T10:45:50.797+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:45:50.787+00:00','2027-01-05T10:45:50.797+00:00','2027-01-05T10:45:50.797+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:45:50.788+00:00','2027-01-05T10:45:50.798+00:00','2027-01-05T10:45:50.798+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:45:50.787+00:00','2027-01-05T10:45:53.814+00:00','2027-01-05T10:45:53.814+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:45:50.787+00:00','2027-01-05T10:45:53.897+00:00','2027-01-05T10:45:53.897+00:00',NULL,0,'');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:45:51.231+00:00','2027-01-05T10:45:51.231+00:00',NULL,NULL,'[]',NULL,'2027-01-05T16:45:55.569+00:00','',NULL,NULL,'{"kernel_arguments": [], "management_mac": null}');
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:45:50.832+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "known_guests" VALUES(101,'lxc','pve3','wiki');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'start_again','These guests were shut down for its reboot: CT 101 (wiki).','',NULL);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-05T10:45:53.779+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2027-01-05T10:45:55.363+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:45:51.161+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:45:51.173+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-05T10:45:52.792+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-05T10:45:53.814+00:00','2027-01-05T10:45:53.814+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-05T10:45:53.814+00:00','2027-01-05T10:45:53.814+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-05T10:45:53.814+00:00','2027-01-05T10:45:53.814+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','rehearsal','token environment','2027-01-05T10:45:53.779+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0);
  INSERT INTO "owed_guests" VALUES(1,'start_again','101');
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-05T10:45:53.889+00:00','{"packages": [], "digest": "4294967295-0", "held_back": 0, "download": 0, "growth": 0, "space": [{"path": "/usr", "filesystem": "664766c831a5b7b1", "free": 82681339904}, {"path": "/boot", "filesystem": "664766c831a5b7b1", "free": 82681339904}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'4EC7EEA30FF46189',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "rehearsals" VALUES(1,'{"mac": "02:00:00:00:01:03", "image": "proxmox-ve_9.2-1", "can_reboot": true, "disks": {"names": ["/dev/nvme0n1"], "chosen": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": [{"kind": "running_system", "label": "", "mount_point": ""}], "root_pool": []}], "chosen_from": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": [{"kind": "running_system", "label": "", "mount_point": ""}], "root_pool": []}], "boot": ""}, "expects_list": true, "boots_original": false, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": []}, "asked_at": null, "loader": "", "nic": "", "driver": "", "product": "", "problem": "", "advice": []}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','',NULL,'101',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'4EDE343C6A45E1B1495028EA43CD9367A77B30A25B02012F4158F17BE64447D4','2027-01-05T10:45:50.790+00:00','2027-01-06T10:45:50.790+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,14,'arm_ha','Arm HA again','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,11,'check_kernel','Check its kernel','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'decide_restart','Check that it can reboot','check',1,'2027-01-05T10:45:53.788+00:00','2027-01-05T10:45:54.326+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,7,'disarm_ha','Disarm HA for the time without quorum','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,17,'end_maintenance','End HA maintenance','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,15,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'leave_ha','Take the guests that cannot migrate from HA','check',1,'2027-01-05T10:45:54.326+00:00','2027-01-05T10:45:54.482+00:00','done','HA manages none of them',9,0,1);
  INSERT INTO "steps" VALUES(1,4,'move_guests','Migrate its running guests away','check',1,'2027-01-05T10:45:54.533+00:00','2027-01-05T10:45:54.930+00:00','done','',11,0,0);
  INSERT INTO "steps" VALUES(1,9,'rehearse_installer','Start the installer, and give it no answer','live',1,'2027-01-05T10:45:55.563+00:00',NULL,NULL,'',13,0,0);
  INSERT INTO "steps" VALUES(1,21,'report_rehearsal','Report the result','report',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'restart_member','Reboot it when the cluster can do without it','live',1,'2027-01-05T10:45:54.930+00:00','2027-01-05T10:45:55.563+00:00','done','',12,0,0);
  INSERT INTO "steps" VALUES(1,16,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,19,'return_guests','Migrate its guests back','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,18,'return_to_ha','Give its guests back to HA','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,13,'start_again','Start the guests that were shut down','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'start_maintenance','Start HA maintenance','check',1,'2027-01-05T10:45:54.482+00:00','2027-01-05T10:45:54.533+00:00','done','',9,0,0);
  INSERT INTO "steps" VALUES(1,5,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,12,'verify_member','Verify it as a node','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,10,'wait_for_boot','Wait until it has started','live',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,20,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','check',1,'2027-01-05T10:45:53.779+00:00','2027-01-05T10:45:53.788+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:45:50.760+00:00','2027-01-05T10:45:50.797+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,1,0,'{"boot_id": "3374aedd-eab0-44b5-9905-ad40882ca119", "stopped": [], "working": ["corosync link 0", "bridge vmbr0"], "services": [], "down": [], "guests": [], "stops": [], "unread": []}',1,NULL,'6.17.2-1-pve','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',13);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
