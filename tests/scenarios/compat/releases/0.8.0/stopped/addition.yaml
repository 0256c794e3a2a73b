at: 1798843894
members:
- pve1
- pve2
guests: {}
maintenance: []
system_files:
  etc/machine-id: |
    b9079fe3f458b85b54f3837f7eb838e6
  root/.ssh/authorized_keys2: |
    restrict,expiry-time="202701022251Z" ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDqS/bof0XbW0x5/GH7Ng4g4hjmKyehaIL+KxRNDwLP0 provd-operation
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-01T22:51:31.438+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-01T22:51:31.616+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-01T22:51:32.775+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:WQvGWGSj2b+AZ1Kx8prRuM8KeFLkTl7L/T9kwHFZq88 of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-01T22:51:32.788+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:cmIua9CfM8z+XNowBpOPZXAhwZAmgOKD66bfJyQABME of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-01T22:51:33.921+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('DC:23:00:B7:C7:20:5A:AA:79:D6:C7:44:34:AB:EB:DD:17:30:30:DB:AC:F0:56:EE:2C:F8:91:F5:D6:8E:04:93');
  INSERT INTO "cluster_certificates" VALUES('3D:B8:2B:29:E9:C1:70:A6:01:3B:E0:8C:BA:A9:EF:84:A5:2E:0B:5B:10:14:F8:78:05:8D:8B:63:6D:88:0F:13');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','3D:B8:2B:29:E9:C1:70:A6:01:3B:E0:8C:BA:A9:EF:84:A5:2E:0B:5B:10:14:F8:78:05:8D:8B:63:6D:88:0F:13','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEjATkPrEcUI1Elw3wWHeFFF7Ac27Wke/GAId6QRGvPX"]','2027-01-01T22:51:32.495+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','DC:23:00:B7:C7:20:5A:AA:79:D6:C7:44:34:AB:EB:DD:17:30:30:DB:AC:F0:56:EE:2C:F8:91:F5:D6:8E:04:93','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILsXaG/yOVv8gGt+Bcmm0Xp3+uFZHuhk9Z0+93wigkfU"]','2027-01-01T22:51:32.495+00:00');
  INSERT INTO "duties" VALUES('update_news','','2027-01-01T22:51:31.510+00:00','2027-01-01T22:51:31.510+00:00','2027-01-01T22:51:31.510+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-01T22:51:31.517+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-01T22:51:31.517+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-01T22:51:31.517+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-01T22:51:31.516+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-01T22:51:31.516+00:00','2027-01-01T22:51:31.519+00:00','2027-01-01T22:51:31.519+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-01T22:51:31.516+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-01T22:51:31.517+00:00','2027-01-01T22:51:31.550+00:00','2027-01-01T22:51:31.550+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-01T22:51:31.519+00:00','2027-01-01T22:51:31.552+00:00','2027-01-01T22:51:31.552+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-01T22:51:31.518+00:00','2027-01-01T22:51:31.550+00:00','2027-01-01T22:51:31.550+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-01T22:51:31.518+00:00','2027-01-01T22:51:31.550+00:00','2027-01-01T22:51:31.550+00:00',NULL,0,'');
  INSERT INTO "hand_installed" VALUES(1,'{"address": "127.77.1.3", "ssh_port": 23653, "fingerprint": "9D:A3:37:F5:27:11:F8:57:41:FD:40:F3:BA:53:1B:04:82:B1:27:E9:1F:8B:2A:48:AB:23:00:9B:9A:13:D7:27", "machine_id": "b9079fe3f458b85b54f3837f7eb838e6", "host_keys": ["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBLEwa08sFYWzRfGxItFYa7u1zHyvlb9N9A1+zoqqxRCnYYPwbXNGm0bZJ5oaRVXHY7hah7mJNX/rIflQsZkQ+Is=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHwdo3agScZJq3iDa1SdZG4cAuKRjBstnR+UjuaamlqE", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQCq2xYQ0IVv2vc0nvUNV5yYsRdIvcQjl7QoQDanJGz2hNgaTwTLEeqXKvf8EKvCpIMBNIcLC/vh2mtxIQp58DABVP1QydncjENJcUyzxww+JdeZNYF0m683FtrENq4BwrEyq9pXj971ES6I58Z8jBJxxfrLyV6dbfa5TJ0vqSRuxw=="], "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": null, "root_pool": []}]}, "hardware": {"identity": "", "product": "NUC13ANHi5", "installer": [9, 1], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "", "firmware": "", "secure_boot": false, "bios": null}, "layout": {"domain": "example.test", "timezone": "UTC", "filesystem": "ext4", "raid": null, "disks": ["S6B0NX000103"], "lvm": {"hdsize": null, "swapsize": 8.0, "maxroot": 96.0, "maxvz": 204.00390625, "minfree": 0.0}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "bios": false, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}, "overrides_type": false, "is_resumed": false}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{"address": {"cidr": "127.77.1.3/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}}','registered','2027-01-01T22:51:33.921+00:00','2027-01-01T22:51:33.921+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-01T22:51:31.616+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-01T22:51:33.921+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2027-01-01T22:51:33.071+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2027-01-01T22:51:33.116+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'pve3','addition','token environment','2027-01-01T22:51:33.921+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDqS/bof0XbW0x5/GH7Ng4g4hjmKyehaIL+KxRNDwLP0 provd-operation-1',X'474AC1DB1DCA6363753F38BFBC6F9452EECF48B2DEFE9D6C31E3E5CB2B43950D1873E3E780E8709DA3F41132C27F9EB8798F168E7F17A05E6235D24C47BCA583EBD4FEF37092BB02',NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'7FC0E9012428922E',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sign_in_links" VALUES(X'BC1A360B535F9648E7037220C569318EAA810D2937D6D941541ADE3BFD28378C','2027-01-01T22:51:31.528+00:00','2027-01-02T22:51:31.528+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,18,'adapt_address','Give it the node''s address','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,19,'adapt_cards','Name its network cards','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,17,'adapt_clock','Set its clock','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,20,'adapt_name','Give it the node''s name','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,16,'adapt_ssh','Set up SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,56,'await_internet','Finish what needs the internet','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'back_up_guests','Shut down and back up the guests that stay','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,11,'boot','Boot from the network','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,49,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,55,'check_restart','Check whether it needs a reboot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,42,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,23,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,38,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,29,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,48,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,36,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,41,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,14,'install','Install the system','installing',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,34,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'leave','Leave the cluster and reboot','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'leave_ha','Take the guests that cannot migrate from HA','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,12,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,21,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,22,'look_for_internet','Check whether it reaches the internet','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,31,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,28,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,54,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,24,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,30,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,44,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,32,'restart','Reboot if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,26,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,53,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,27,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,25,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,40,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,37,'restore_votes','Restore its votes','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,47,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,51,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,50,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,35,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'snapshot','Back up its configuration','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,39,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,43,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,13,'start_installer','Start the installer','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,45,'start_network_servers','Start its router and DNS server','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,46,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,15,'start_system','Reboot into the new system','installed',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'take_over','Take over the installed system','take_over',1,'2027-01-01T22:51:33.921+00:00',NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,52,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,33,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'69A49CB7D63264517BD9D925E46D957015C9947D58240024DED224388050890C','2027-01-01T22:51:31.438+00:00','2027-01-01T22:51:31.549+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',5);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
