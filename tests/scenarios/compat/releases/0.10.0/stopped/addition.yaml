at: 1799145912
members:
- pve1
- pve2
guests: {}
maintenance: []
system_files:
  etc/machine-id: |
    e8b90156abb0909d6f99d68d37121b9b
  root/.ssh/authorized_keys2: |
    restrict,expiry-time="202701061045Z" ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINbr/qMCBAb6Fk0rpiIz+c6kVfTdaD1lhwvHh3Z8d2z4 provd-operation
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:45:11.779+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:45:11.848+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:45:12.147+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:ioclXr2z8AdOkKtPZnlbAOJ0rNLwO70y2pPBkhtVuzc of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:45:12.148+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:wBcWtZrPuyV/pfuQxjU+BWiWKmuLVJUqO5JMvfKIVoo of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:45:12.502+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:45:12.502+00:00','rebuild.requested','info','addition started by token environment: erases no disk; root has the password that you have chosen in the installer',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('A9:2A:32:43:55:EA:5C:37:F9:09:C3:62:21:7F:11:97:7C:9A:C2:C8:29:03:4D:EB:BD:00:3B:E5:D9:1E:AB:8C');
  INSERT INTO "cluster_certificates" VALUES('5E:A5:60:12:8E:F9:58:35:89:AE:B3:22:0B:06:D4:B4:38:91:D3:7E:AC:1A:2E:D2:8B:6C:99:F1:C1:7B:72:DF');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','5E:A5:60:12:8E:F9:58:35:89:AE:B3:22:0B:06:D4:B4:38:91:D3:7E:AC:1A:2E:D2:8B:6C:99:F1:C1:7B:72:DF','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICksyjIS1DofWgCs9BD3SrHpgTYH7TTPrSHBLyPTXLfs"]','2027-01-05T10:45:12.093+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','A9:2A:32:43:55:EA:5C:37:F9:09:C3:62:21:7F:11:97:7C:9A:C2:C8:29:03:4D:EB:BD:00:3B:E5:D9:1E:AB:8C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJI4ye/xuu2c+xNMBDTpuGRsP5kiAkp2lOPM2i7yIA71"]','2027-01-05T10:45:12.093+00:00');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:45:11.812+00:00','2027-01-05T10:45:11.812+00:00','2027-01-05T10:45:11.812+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:45:11.812+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:45:11.812+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:45:11.808+00:00','2027-01-05T10:45:11.808+00:00','2027-01-05T10:45:11.808+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:45:11.812+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:45:11.811+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:45:11.812+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:45:11.812+00:00','2027-01-05T10:45:11.824+00:00','2027-01-05T10:45:11.824+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:45:11.812+00:00','2027-01-05T10:45:11.824+00:00','2027-01-05T10:45:11.824+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:45:11.812+00:00','2027-01-05T10:45:11.824+00:00','2027-01-05T10:45:11.824+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:45:11.812+00:00','2027-01-05T10:45:11.824+00:00','2027-01-05T10:45:11.824+00:00',NULL,0,'');
  INSERT INTO "found_guests" VALUES(1,'{"everyone": [], "inherited": []}');
  INSERT INTO "hand_installed" VALUES(1,'{"address": "127.77.1.3", "ssh_port": 28244, "fingerprint": "DC:16:6E:46:11:AE:D4:4D:A4:2D:C9:3B:CD:62:03:3A:29:04:C9:B8:92:1A:24:C5:D2:18:43:FA:91:09:28:84", "machine_id": "e8b90156abb0909d6f99d68d37121b9b", "host_keys": ["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBFLSlwuPujpqA9Gd1AjkrZarjrzG4tUT3iRcZNvF2l4a25EDxaEkCeEUENul9+eNKNgpI0rFPTBCVjIs++r1xH0=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILGg0qpJvonu0+XBQP12Rri/I5QDxmnzDap0MP/CQlcF", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQCmVrbQNBX6+e47Xh5ZbH3iBJwKqxULORcqPqpPcLCbaTPL5r8ebz/4PkzhjgZ4bKCuj/XIQLDhutrbccBcPTE0CDnADSWC0S2/Qlvw9wt/iGbFYx/1f+4HgZ7eS98gJQZNjob04zllyYpTx8Bf70jeeXoLGNSQTcHcrWNGpCd4Cw=="], "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": null, "root_pool": []}]}, "hardware": {"identity": "", "product": "NUC13ANHi5", "installer": [9, 1], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "", "firmware": "", "secure_boot": false, "bios": null}, "layout": {"domain": "example.test", "timezone": "UTC", "filesystem": "ext4", "raid": null, "disks": ["S6B0NX000103"], "lvm": {"hdsize": null, "swapsize": 8.0, "maxroot": 96.0, "maxvz": 204.00390625, "minfree": 0.0}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "bios": false, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}, "overrides_type": false, "is_resumed": false}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{"address": {"cidr": "127.77.1.3/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}}','registered','2027-01-05T10:45:12.502+00:00','2027-01-05T10:45:12.502+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:45:11.848+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-05T10:45:12.502+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:45:12.260+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:45:12.270+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'pve3','addition','token environment','2027-01-05T10:45:12.502+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINbr/qMCBAb6Fk0rpiIz+c6kVfTdaD1lhwvHh3Z8d2z4 provd-operation-1',X'64999B438385A8EDF127C169914A68C602E10147F63CAF9B0D4BC43ED5BCC7A94B2EF6BAE15C18A86D02732E88C3D35D98C46391C75588F95BB06DE413632E6EBC57D189EBF00461',NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'3FD9BCDCE4581FEC',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sign_in_links" VALUES(X'1B5517CB81F1A57B80F24E8E1D04960E674D396C986DEC7E6504D65843237262','2027-01-05T10:45:11.816+00:00','2027-01-06T10:45:11.816+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,3,'adapt_address','Give it the node''s address','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'adapt_cards','Name its network cards','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'adapt_clock','Set its clock','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'adapt_name','Give it the node''s name','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'adapt_ssh','Set up SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,29,'add_storage','Add its storage for guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,45,'await_internet','Finish what needs the internet','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,38,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,44,'check_restart','Check whether it needs a reboot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,10,'clock','Check its clock','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,30,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,31,'compare_nodes','Compare with the other nodes','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,25,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,15,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,37,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,23,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,28,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,21,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'look_for_internet','Check whether it reaches the internet','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,18,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,14,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,43,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,9,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,17,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,33,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,19,'restart','Reboot if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,12,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,42,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,13,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,11,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,27,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,24,'restore_votes','Restore its votes','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,36,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,40,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,39,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,22,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,26,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,32,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,34,'start_network_servers','Start its router and DNS server','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,35,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'take_over','Take over the installed system','take_over',1,'2027-01-05T10:45:12.502+00:00',NULL,NULL,'',6,0,0);
  INSERT INTO "steps" VALUES(1,16,'take_repository','Use the repository of the other nodes','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,41,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,20,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:45:11.779+00:00','2027-01-05T10:45:11.824+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',6);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
