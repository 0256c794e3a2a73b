at: 1799145907
members:
- pve1
- pve2
- pve3
guests:
  100: pve3
  102: pve3
maintenance: []
contents: '{"guests": [{"vmid": 100, "node": "pve3", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}, {"vmid": 102, "node": "pve3", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {"scsi0": "fast:vm-102-disk-0,size=1G", "usb0": "host=1a86:7523"}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {"pve3 fast:vm-102-disk-0": {"volid": "fast:vm-102-disk-0", "node": "pve3", "data": "last write", "size": 1073741824, "logical_bytes": 0, "has_foreign_files": false, "restored_bytes": 0, "snapshots": {}, "snapshot_data": "", "is_declared": true}}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776,
  "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "fast", "type": "lvmthin", "content": "images,rootdir", "nodes": ["pve3"], "shared": false, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "nas", "type": "nfs", "content": "backup", "nodes": [], "shared": true, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
cluster_files: {}
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:45:04.417+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:45:04.497+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:45:04.597+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:ymypCG+Lt8TG1i4V4nmjW5Wigobhlj395lYDF3q12fQ of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:45:04.602+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:jzeBUJTrRMof+WP7C6rceNOKHfKe/WfndZey34bKEaY of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:45:04.796+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:45:05.129+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:45:06.244+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:CDe8mFxIP26Daxc+3raFtRpKsMHQAMroLv3S0V4MkHc of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:45:07.194+00:00','move.started','info','move preparation started by token environment: no disk is erased',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "AD:E1:6A:42:24:D0:DC:87:05:0A:FF:D9:B5:6D:3F:C5:80:39:88:40:49:2E:77:A5:B4:ED:68:51:12:EC:94:E2", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBxZz0gx2xo68vRUgK0s9Mt2kPtpPmDQgF44RBJ5aRUG"], "guests": [100, 102]}');
  INSERT INTO "cluster_certificates" VALUES('08:89:0D:FF:82:C8:86:1E:94:20:00:3F:B0:9B:B7:56:85:D6:8C:E8:BF:35:78:C8:DD:4F:1D:30:A2:6A:75:30');
  INSERT INTO "cluster_certificates" VALUES('AD:E1:6A:42:24:D0:DC:87:05:0A:FF:D9:B5:6D:3F:C5:80:39:88:40:49:2E:77:A5:B4:ED:68:51:12:EC:94:E2');
  INSERT INTO "cluster_certificates" VALUES('99:B1:3F:53:AB:DE:D6:2E:C5:9B:92:33:C3:AB:02:5F:CF:4D:5C:E8:13:81:BC:73:31:A4:66:0F:F2:F6:18:36');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','AD:E1:6A:42:24:D0:DC:87:05:0A:FF:D9:B5:6D:3F:C5:80:39:88:40:49:2E:77:A5:B4:ED:68:51:12:EC:94:E2','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBxZz0gx2xo68vRUgK0s9Mt2kPtpPmDQgF44RBJ5aRUG"]','2027-01-05T10:45:04.559+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','99:B1:3F:53:AB:DE:D6:2E:C5:9B:92:33:C3:AB:02:5F:CF:4D:5C:E8:13:81:BC:73:31:A4:66:0F:F2:F6:18:36','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAH6HvKBsp04rSaRhT6/6oCAE1JXjaeM0Zy+P+hOqCAS"]','2027-01-05T10:45:04.559+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','08:89:0D:FF:82:C8:86:1E:94:20:00:3F:B0:9B:B7:56:85:D6:8C:E8:BF:35:78:C8:DD:4F:1D:30:A2:6A:75:30','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPnJ0+/dpBDs4ItGp0XnmXR0kHsRynWa1FSAIOZuWmBt"]','2027-01-05T10:45:04.559+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:45:04.454+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:45:04.454+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:45:04.454+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:45:04.454+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:45:04.450+00:00','2027-01-05T10:45:04.450+00:00','2027-01-05T10:45:04.450+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:45:04.454+00:00','2027-01-05T10:45:04.455+00:00','2027-01-05T10:45:04.455+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:45:04.454+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:45:04.455+00:00','2027-01-05T10:45:04.471+00:00','2027-01-05T10:45:04.471+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:45:04.454+00:00','2027-01-05T10:45:04.471+00:00','2027-01-05T10:45:04.471+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:45:04.454+00:00','2027-01-05T10:45:04.471+00:00','2027-01-05T10:45:04.471+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:45:04.455+00:00','2027-01-05T10:45:04.471+00:00','2027-01-05T10:45:04.471+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:45:04.796+00:00','2027-01-05T10:45:04.796+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:45:04.497+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve3','guest100');
  INSERT INTO "known_guests" VALUES(102,'qemu','pve3','guest102');
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-05T10:45:07.194+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:45:04.735+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:45:04.768+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-05T10:45:06.381+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,1,'pve3','move','token environment','2027-01-05T10:45:07.194+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'BE4DCB00AD51F94A',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,1,1,'','','',NULL,4294967296,'[]','{"storage": "nas", "reader": "pve1", "guests": [{"vmid": 102, "kind": "qemu", "name": "guest102", "uses": ["scsi0 fast:vm-102-disk-0"], "erased": ["scsi0"], "serves": [], "since": "", "ran": false, "backup": "", "backed_up_in": "", "last_start": ""}]}');
  INSERT INTO "sign_in_links" VALUES(X'F494FD86B3E161D5819DFE1FA4A256E3864588E6F0E36DB32144E2D9EFA04768','2027-01-05T10:45:04.459+00:00','2027-01-06T10:45:04.459+00:00',NULL,'','admin');
  INSERT INTO "snapshots" VALUES(1,1,1,'2027-01-05T10:45:07.194+00:00',1,'{"membership": {"nodeid": 3, "votes": 1, "links": {"0": "127.77.1.3"}, "keep_entry": false}, "ceph": {"release": "", "daemons": []}, "restore": "everything", "keep_root_password": false, "guests": [], "cards": null, "revival": null, "half_restored": false, "half_revived": false}',NULL,NULL,NULL,NULL,NULL,'[]',0);
  INSERT INTO "steps" VALUES(1,2,'archive','Archive its other files','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'back_up_guests','Shut down and back up the guests that stay','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'leave_ha','Take the guests that cannot migrate from HA','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'move_guests','Migrate its guests away','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,9,'save_last_state','Save and verify its last settings','off',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'snapshot','Back up its configuration','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'start_maintenance','Start HA maintenance','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,10,'switch_off','Switch it off','off',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-05T10:45:07.194+00:00',NULL,NULL,'',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:45:04.417+00:00','2027-01-05T10:45:04.471+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',1);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',8);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
