at: 1798630782
members:
- pve1
- pve2
guests: {}
maintenance: []
system_files:
  etc/machine-id: |
    d89a9c20aa5cfcd325c3301339ac173c
  root/.ssh/authorized_keys2: |
    restrict,expiry-time="202612311139Z" ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIN7c4/G53znv4oFKjsMh+GF7yYDOTeOAKDa/aUK80Dq6 provd-operation
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-30T11:39:36.869+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2026-12-30T11:39:37.465+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2026-12-30T11:39:39.594+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Ee4o7dtRCQ7tWMS+xb3/Xg7l44Bg9z1Z2u5tFF8Jnak of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2026-12-30T11:39:39.594+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:IRvVWLFOa2sCcJqQrNmn1Ngru7R4F9+k3TzcghC+Mpg of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2026-12-30T11:39:42.501+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('19:E8:29:82:DA:E7:DA:9D:DB:05:7A:48:0C:59:0B:43:FD:B9:EB:3C:68:84:FC:5E:D4:57:C3:30:A8:3B:EE:F6');
  INSERT INTO "cluster_certificates" VALUES('B2:8E:1B:1F:89:49:B3:BA:7D:1A:EE:BC:0C:13:18:0C:06:DE:BC:DE:89:2D:06:5B:3B:36:6C:E3:32:6A:A6:2C');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','B2:8E:1B:1F:89:49:B3:BA:7D:1A:EE:BC:0C:13:18:0C:06:DE:BC:DE:89:2D:06:5B:3B:36:6C:E3:32:6A:A6:2C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPFLJvdf6Pedk1y0tt/C1W1tbs36BwJxvXivM319JCeS"]','2026-12-30T11:39:39.155+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','19:E8:29:82:DA:E7:DA:9D:DB:05:7A:48:0C:59:0B:43:FD:B9:EB:3C:68:84:FC:5E:D4:57:C3:30:A8:3B:EE:F6','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPzW3WN9Zbq3Wtg0/23hRs7lzFEG/hBmocAzfWBj7dD5"]','2026-12-30T11:39:39.155+00:00');
  INSERT INTO "duties" VALUES('update_news','','2026-12-30T11:39:37.093+00:00','2026-12-30T11:39:37.093+00:00','2026-12-30T11:39:37.093+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2026-12-30T11:39:37.115+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2026-12-30T11:39:37.115+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2026-12-30T11:39:37.115+00:00','2026-12-30T11:39:37.121+00:00','2026-12-30T11:39:37.121+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2026-12-30T11:39:37.113+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2026-12-30T11:39:37.121+00:00','2026-12-30T11:39:37.225+00:00','2026-12-30T11:39:37.225+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2026-12-30T11:39:37.115+00:00','2026-12-30T11:39:37.227+00:00','2026-12-30T11:39:37.227+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2026-12-30T11:39:37.115+00:00','2026-12-30T11:39:37.227+00:00','2026-12-30T11:39:37.227+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2026-12-30T11:39:37.120+00:00','2026-12-30T11:39:37.226+00:00','2026-12-30T11:39:37.226+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2026-12-30T11:39:37.115+00:00','2026-12-30T11:39:40.493+00:00','2026-12-30T11:39:40.493+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2026-12-30T11:39:37.113+00:00','2026-12-30T11:39:40.935+00:00','2026-12-30T11:39:40.935+00:00',NULL,0,'');
  INSERT INTO "hand_installed" VALUES(1,'{"address": "127.77.1.3", "ssh_port": 25028, "fingerprint": "B3:88:64:2D:05:63:7A:CE:11:E4:3E:FE:FD:A7:45:C2:52:70:21:08:29:6F:B0:B7:24:96:9F:F3:BD:9A:8C:F0", "machine_id": "d89a9c20aa5cfcd325c3301339ac173c", "host_keys": ["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBMyRkTotwAO4YV03Cq0RJxJw35wQTJ53zmljNECtFYTFAOfXLN8si8z3zrLEUjeJKvh5znYNFiX4lt+qODunl8U=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAGKqPlUdGirHLWnfG7TzaOUzV+87mtzPaGqTc7u3LsL", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQC6dRobYTIoHgqLw+ttw+FMSSvcroANuXc/1h5a0qXi7u+nvf7VsE7jQFNWHWEzosMy964achvPYpnToWO3sKkuY4IgjRy9DaLb+DKNwBuGMnWGhRwz+CpHEwlo4X0NbFEuuYECjmyXhzlpNcOLSZ6RY8TGbxPf0aQtrSwEVhze/w=="], "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": null, "root_pool": []}]}, "hardware": {"identity": "", "product": "NUC13ANHi5", "installer": [9, 1], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "", "firmware": "", "secure_boot": false, "bios": null}, "layout": {"domain": "example.test", "timezone": "UTC", "filesystem": "ext4", "raid": null, "disks": ["S6B0NX000103"], "lvm": {"hdsize": null, "swapsize": 8.0, "maxroot": 96.0, "maxvz": 204.00390625, "minfree": 0.0}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "bios": false, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}, "overrides_type": false, "is_resumed": false}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{"address": {"cidr": "127.77.1.3/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}}','registered','2026-12-30T11:39:42.501+00:00','2026-12-30T11:39:42.501+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-30T11:39:37.465+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-30T11:39:42.501+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-30T11:39:40.325+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-30T11:39:40.621+00:00',0);
  INSERT INTO "node_history" VALUES('pve1','2026-12-30T11:39:40.493+00:00','2026-12-30T11:39:40.493+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2026-12-30T11:39:40.493+00:00','2026-12-30T11:39:40.493+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','addition','token environment','2026-12-30T11:39:42.501+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIN7c4/G53znv4oFKjsMh+GF7yYDOTeOAKDa/aUK80Dq6 provd-operation-1',X'DA32EF42BDB89336A86284B57DC02096D144AA094856C73B25189F7276813BBE9C63A052D0D650F5AD89883F21F5649404C07888B56010F41072097D8CAB56E84C98BF287E4F739F',NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'1C505913468F0D82',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sign_in_links" VALUES(X'785E12BC0C77FD169CDB041E6B5C8A967A8186CCC4CD46E7CDCF87D0CC0FA1F2','2026-12-30T11:39:37.139+00:00','2026-12-31T11:39:37.139+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,18,'adapt_address','Give it the node''s address','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,19,'adapt_cards','Name its network cards','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,17,'adapt_clock','Set its clock','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,20,'adapt_name','Give it the node''s name','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,16,'adapt_ssh','Set up SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,55,'await_internet','Finish what needs the internet','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'back_up_guests','Shut down and back up the guests that stay','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,11,'boot','Boot from the network','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,48,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,54,'check_restart','Check whether it needs a restart','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,41,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,23,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,37,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,29,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,47,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,36,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,40,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,14,'install','Install the system','installing',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,34,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'leave_ha','Take the guests that cannot migrate from HA','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,12,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,21,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,22,'look_for_internet','Check whether it reaches the internet','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,31,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,28,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,53,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,24,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,30,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,43,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,32,'restart','Restart if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,26,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,52,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,27,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,25,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,39,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,46,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,50,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,49,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,35,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,38,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,42,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,13,'start_installer','Start the installer','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,44,'start_network_servers','Start its router and name server','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,45,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,15,'start_system','Restart into the new system','installed',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'take_over','Take over the installed system','take_over',1,'2026-12-30T11:39:42.501+00:00',NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,51,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,33,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'37A93A1E5B87FDF7429D4B8883F7230873ED2B246EB2FFED596310F74FC22329','2026-12-30T11:39:36.869+00:00','2026-12-30T11:39:37.204+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',5);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
