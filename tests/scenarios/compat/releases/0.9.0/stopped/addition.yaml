at: 1799060743
members:
- pve1
- pve2
guests: {}
maintenance: []
system_files:
  etc/machine-id: |
    6bddf21b439aa8191cc82bad180f643f
  root/.ssh/authorized_keys2: |
    restrict,expiry-time="202701051105Z" ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEvyxowD4Eqxj8aeX18zvB1yO2VvQd56yZzVsyiMkIiV provd-operation
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-04T11:05:42.179+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-04T11:05:42.245+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-04T11:05:42.598+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:fE1SbVGOV60BQxiJD+QUEspHoiFT2zAnLfQ/agGUZqw of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-04T11:05:42.599+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:u/o1aiCYkFHp6WNXqaDPFQQbb2J+lZniO6Xr3Yxr1XY of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-04T11:05:42.984+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('42:6E:12:B0:17:B0:E7:4F:6B:3D:0D:4E:3D:87:BC:10:41:37:7E:55:AC:38:7B:34:9F:98:BA:85:08:45:52:39');
  INSERT INTO "cluster_certificates" VALUES('13:31:7C:7C:A2:B8:EB:AA:45:2A:35:13:02:75:BE:08:E9:24:23:A3:7A:86:B8:6F:D5:00:B0:64:9E:19:3F:BD');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','13:31:7C:7C:A2:B8:EB:AA:45:2A:35:13:02:75:BE:08:E9:24:23:A3:7A:86:B8:6F:D5:00:B0:64:9E:19:3F:BD','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINAow7yPuCMo5eLnmLTYi+zCET9hGckJOWP9SpfE5JQQ"]','2027-01-04T11:05:42.507+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','42:6E:12:B0:17:B0:E7:4F:6B:3D:0D:4E:3D:87:BC:10:41:37:7E:55:AC:38:7B:34:9F:98:BA:85:08:45:52:39','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ5IYbSuycjhYqb2qSEradIwc/vUetFSJZYNHooU6tSj"]','2027-01-04T11:05:42.507+00:00');
  INSERT INTO "duties" VALUES('update_news','','2027-01-04T11:05:42.203+00:00','2027-01-04T11:05:42.203+00:00','2027-01-04T11:05:42.203+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-04T11:05:42.205+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-04T11:05:42.206+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-04T11:05:42.206+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-04T11:05:42.206+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-04T11:05:42.206+00:00','2027-01-04T11:05:42.207+00:00','2027-01-04T11:05:42.207+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-04T11:05:42.206+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-04T11:05:42.206+00:00','2027-01-04T11:05:42.218+00:00','2027-01-04T11:05:42.218+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-04T11:05:42.206+00:00','2027-01-04T11:05:42.218+00:00','2027-01-04T11:05:42.218+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-04T11:05:42.207+00:00','2027-01-04T11:05:42.218+00:00','2027-01-04T11:05:42.218+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-04T11:05:42.207+00:00','2027-01-04T11:05:42.218+00:00','2027-01-04T11:05:42.218+00:00',NULL,0,'');
  INSERT INTO "hand_installed" VALUES(1,'{"address": "127.77.1.3", "ssh_port": 27422, "fingerprint": "00:A7:47:8F:55:C2:09:EF:53:96:BC:DF:CA:2C:12:CA:96:2C:B9:2F:ED:FF:C8:48:5B:66:3A:15:EF:C6:60:2B", "machine_id": "6bddf21b439aa8191cc82bad180f643f", "host_keys": ["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBAVzhK9EjOkr186u/jXq7Z3yaGBPk0X3Zu9BowbGFOQDUkMMLR9Khgl+yUHgVwYB/+4o6ZI0AuolgxQGZDsjAVo=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIM228uAXJlg/RKgbFam2vb0eQtM6RWhbNYJS5xpJK+dA", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQDD49gX9Id4e2cIFVev5El3hqVfxXXF5qWMQaYB30cyhSxpCOM4sBaEc+SRtrB10+kZlEM2vfJViIFn3BgkHwwI17vptVYLPlkBCaV9Pnhc2OQM1XCljM5/8cNN+I8KHaNHMTB4kF+hdjTMr71p6zY4PTRbv3HiKsIr6qv4Mfp3jQ=="], "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": null, "root_pool": []}]}, "hardware": {"identity": "", "product": "NUC13ANHi5", "installer": [9, 1], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "", "firmware": "", "secure_boot": false, "bios": null}, "layout": {"domain": "example.test", "timezone": "UTC", "filesystem": "ext4", "raid": null, "disks": ["S6B0NX000103"], "lvm": {"hdsize": null, "swapsize": 8.0, "maxroot": 96.0, "maxvz": 204.00390625, "minfree": 0.0}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "bios": false, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}, "overrides_type": false, "is_resumed": false}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{"address": {"cidr": "127.77.1.3/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}}','registered','2027-01-04T11:05:42.984+00:00','2027-01-04T11:05:42.984+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-04T11:05:42.245+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-04T11:05:42.984+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-04T11:05:42.739+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-04T11:05:42.748+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'pve3','addition','token environment','2027-01-04T11:05:42.984+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEvyxowD4Eqxj8aeX18zvB1yO2VvQd56yZzVsyiMkIiV provd-operation-1',X'6AB2509BB12343226C99DCA11C59730F18BECCBD056239B7C449DFAA1523905BACAA0E654F1E908A3E3646E4BB85951F3B4F529006AC81EF60229FA878F302B5C68D53959B16915A',NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'A1D12F12E0CE800F',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sign_in_links" VALUES(X'216A865EC0D518EC335214081DA339E9BEC65685D8CEE9F0927B957E6BE2188B','2027-01-04T11:05:42.209+00:00','2027-01-05T11:05:42.209+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,3,'adapt_address','Give it the node''s address','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'adapt_cards','Name its network cards','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'adapt_clock','Set its clock','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'adapt_name','Give it the node''s name','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'adapt_ssh','Set up SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,27,'add_storage','Add its storage for guests','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,42,'await_internet','Finish what needs the internet','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,35,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,41,'check_restart','Check whether it needs a reboot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,28,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,23,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,14,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,34,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,21,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,26,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,19,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'look_for_internet','Check whether it reaches the internet','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,16,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,13,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,40,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,15,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,30,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,17,'restart','Reboot if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,11,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,39,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,12,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,25,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,22,'restore_votes','Restore its votes','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,33,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,37,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,36,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,20,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,24,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,29,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,31,'start_network_servers','Start its router and DNS server','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,32,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'take_over','Take over the installed system','take_over',1,'2027-01-04T11:05:42.984+00:00',NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,38,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,18,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'75B2DA8569B0F0A2F4D0311FFC54FD54FEF52ADFB10C3D448217998A0124078C','2027-01-04T11:05:42.179+00:00','2027-01-04T11:05:42.216+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',5);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
