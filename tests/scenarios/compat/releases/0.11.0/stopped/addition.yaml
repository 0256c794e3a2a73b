at: 1799491886
members:
- pve1
- pve2
guests: {}
maintenance: []
system_files:
  etc/machine-id: |
    749b0f53b26a94b1693bab84bdbd600f
  root/.ssh/authorized_keys2: |
    restrict,expiry-time="202701101051Z" ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHpAStFGOHjHhl/FShOb9l5WwakuAwcsJC+LIuWY/OeY provd-operation
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:51:21.726+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:51:22.180+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:51:23.960+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:NKUgJkM0UkgfONGp1bh4VkiQG5oJk8vbw+XFUtfzGP0 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:51:23.988+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:GLz/FANHPypcVAEUs9sLYPzsUXeVf5JUqtHiTyPlS+I of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:51:25.913+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:51:25.913+00:00','rebuild.requested','info','addition started by token environment: erases no disk; root has the password that you have chosen in the installer',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('75:47:69:94:90:D0:FB:B7:30:B4:EA:2A:9C:8A:E2:A5:C1:DD:FD:04:FC:BE:A3:E0:F5:FE:F2:70:41:82:A5:4D');
  INSERT INTO "cluster_certificates" VALUES('39:42:1D:E4:E7:1C:FD:F7:64:59:DD:6E:18:4B:DB:D4:02:FA:19:AB:B9:14:AC:59:C5:E8:33:49:3B:51:86:94');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','39:42:1D:E4:E7:1C:FD:F7:64:59:DD:6E:18:4B:DB:D4:02:FA:19:AB:B9:14:AC:59:C5:E8:33:49:3B:51:86:94','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIKrmg9yjCbidbW6q1u9OIeSZkDFzkCqyX1F1OyRKptF"]','2027-01-09T10:51:23.608+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','75:47:69:94:90:D0:FB:B7:30:B4:EA:2A:9C:8A:E2:A5:C1:DD:FD:04:FC:BE:A3:E0:F5:FE:F2:70:41:82:A5:4D','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIO+bd4iE2kQVX/PvCll0blBQdBhcgs0Iu1UOAMg5izdk"]','2027-01-09T10:51:23.608+00:00');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:51:21.892+00:00','2027-01-09T10:51:21.892+00:00','2027-01-09T10:51:21.892+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:51:21.912+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:51:21.911+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:51:21.913+00:00','2027-01-09T10:51:21.980+00:00','2027-01-09T10:51:21.980+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:51:21.912+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:51:21.912+00:00','2027-01-09T10:51:21.913+00:00','2027-01-09T10:51:21.913+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:51:21.912+00:00','2027-01-09T10:51:21.980+00:00','2027-01-09T10:51:21.980+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:51:21.913+00:00','2027-01-09T10:51:21.980+00:00','2027-01-09T10:51:21.980+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:51:21.912+00:00','2027-01-09T10:51:21.980+00:00','2027-01-09T10:51:21.980+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:51:21.912+00:00','2027-01-09T10:51:25.067+00:00','2027-01-09T10:51:25.067+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:51:21.912+00:00','2027-01-09T10:51:25.232+00:00','2027-01-09T10:51:25.232+00:00',NULL,0,'');
  INSERT INTO "found_guests" VALUES(1,'{"everyone": [], "unread": [], "inherited": []}');
  INSERT INTO "hand_installed" VALUES(1,'{"address": "127.77.1.3", "ssh_port": 23972, "fingerprint": "F5:79:A3:E9:EF:DC:8C:89:53:D5:22:08:E0:01:FE:18:11:45:90:D7:A2:EC:89:EA:C9:C0:0F:77:88:8A:F1:9D", "machine_id": "749b0f53b26a94b1693bab84bdbd600f", "host_keys": ["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBFbfbRUgSltdH3Le9zd+21mzNQveO4thzamlVLGOM09LTc+yKRP36n9HSwydF3z6XVQvb+8212FbBWdzz5cJX5o=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOwRy/6+/fwKF1HKtawQNAC107c6gaYqrNCm4MfeSu15", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQCkx1n8Y+mW/8ZVF+wvARkaC9LlT5eJOhqLueUnFVhjWR8gDsPI95n3KppnoRFQ+lM69cdHaUM5tfh9cxlvm0Fz/GMjP6oDxs77IhNen/gohGA2svWTgYEp8oQZf5aT95kgu1F7vPuXGKHH8jl/ZnrXHoHAw0kIFRqgH+k3YAWwMw=="], "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": null, "root_pool": []}]}, "hardware": {"identity": "", "product": "NUC13ANHi5", "installer": [9, 1], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000103_1", "/dev/disk/by-id/nvme-eui.0025380001030001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "", "firmware": "", "secure_boot": false, "bios": null, "gpus": []}, "layout": {"domain": "example.test", "timezone": "UTC", "filesystem": "ext4", "raid": null, "disks": ["S6B0NX000103"], "lvm": {"hdsize": null, "swapsize": 8.0, "maxroot": 96.0, "maxvz": 810.51171875, "minfree": 0.0}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "disk_size": 1000204886016, "bios": false, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}, "overrides_type": false, "is_resumed": false}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{"address": {"cidr": "127.77.1.3/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}}','registered','2027-01-09T10:51:25.913+00:00','2027-01-09T10:51:25.913+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:51:22.180+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:51:25.913+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:51:24.409+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:51:24.433+00:00',0);
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:51:25.066+00:00','2027-01-09T10:51:25.066+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:51:25.066+00:00','2027-01-09T10:51:25.066+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','addition','token environment','2027-01-09T10:51:25.913+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHpAStFGOHjHhl/FShOb9l5WwakuAwcsJC+LIuWY/OeY provd-operation-1',X'10756B88AAD339654997D8717C1D3CE63EB3D920DDCC2B0C66C2912F7F7FD10787F777BF4F37F35CCEEA2509626CEDB5D6512BB4979A9A38430B16DA2AF8DAE7FE9D6A732B086B4C',NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'3755589BA0070A37',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "steps" VALUES(1,3,'adapt_address','Give it the node''s address','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'adapt_cards','Name its network cards','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'adapt_clock','Set its clock','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'adapt_name','Give it the node''s name','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'adapt_ssh','Set up SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,30,'add_storage','Add its storage for guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,48,'await_internet','Finish what needs the internet','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,41,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,31,'check_gpu','Check GPU passthrough','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,34,'check_readiness','Check its disk, networks and storages','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,47,'check_restart','Check whether it needs a reboot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,10,'clock','Check its clock','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,32,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,33,'compare_nodes','Compare with the other nodes','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,26,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,16,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,40,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,24,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,29,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,11,'grow_root','Grow the root volume','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,22,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'look_for_internet','Check whether it reaches the internet','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,19,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,15,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,46,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,9,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,18,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,36,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,20,'restart','Reboot if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,13,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,45,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,14,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,12,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,28,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,25,'restore_votes','Restore its votes','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,39,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,43,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,42,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,23,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,27,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,35,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,37,'start_network_servers','Start its router and DNS server','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,38,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'take_over','Take over the installed system','take_over',1,'2027-01-09T10:51:25.913+00:00',NULL,NULL,'',6,0,0);
  INSERT INTO "steps" VALUES(1,17,'take_repository','Use the repository of the other nodes','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,44,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,21,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:51:21.726+00:00','2027-01-09T10:51:21.980+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',6);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
