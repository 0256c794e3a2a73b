at: 1799060674
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-04T11:04:32.579+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-04T11:04:32.703+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-04T11:04:33.004+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:FnLWMH77JNo0FhVEOqaYehZeZ7GtIFc9JSSdVRFaSvY of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-04T11:04:33.008+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:fE5QnYMuaCFezTK62290I23Yd72jVf4LBBNxusiwcTI of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-04T11:04:33.183+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-04T11:04:33.508+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-04T11:04:34.575+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:y0VRQGp8awebe7BHrMxZHPwtH5HRu2lmQrDVMF3mIbQ of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-04T11:04:34.806+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-04T11:04:34.988+00:00','cluster.released','info','the other nodes have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "EB:18:C6:36:3B:1B:0C:1E:14:7E:B8:60:42:03:F9:F4:59:87:4C:64:C0:6F:D7:88:46:85:FB:B5:96:50:09:FF", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJyKKbKRcC3w0t14G4jurp0EmIke6s2qfPJ5WkLo0oGx"], "guests": []}');
  INSERT INTO "cluster_certificates" VALUES('2E:51:FD:20:84:65:AD:62:C4:68:85:A5:7B:38:39:3C:4D:C9:CA:AA:CF:AE:23:D7:8A:8A:9B:6C:35:16:3B:7C');
  INSERT INTO "cluster_certificates" VALUES('EB:18:C6:36:3B:1B:0C:1E:14:7E:B8:60:42:03:F9:F4:59:87:4C:64:C0:6F:D7:88:46:85:FB:B5:96:50:09:FF');
  INSERT INTO "cluster_certificates" VALUES('73:34:24:A4:6B:10:60:DC:5C:60:6A:EF:7D:12:1B:38:84:6B:8C:F6:11:46:69:38:FD:01:6D:5A:C2:04:A7:F1');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','EB:18:C6:36:3B:1B:0C:1E:14:7E:B8:60:42:03:F9:F4:59:87:4C:64:C0:6F:D7:88:46:85:FB:B5:96:50:09:FF','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJyKKbKRcC3w0t14G4jurp0EmIke6s2qfPJ5WkLo0oGx"]','2027-01-04T11:04:32.803+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','73:34:24:A4:6B:10:60:DC:5C:60:6A:EF:7D:12:1B:38:84:6B:8C:F6:11:46:69:38:FD:01:6D:5A:C2:04:A7:F1','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEfVrasBuhBB2Bg3aSUc8iAGTcUnSy/Vbhfp3N9VXLBw"]','2027-01-04T11:04:32.803+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','2E:51:FD:20:84:65:AD:62:C4:68:85:A5:7B:38:39:3C:4D:C9:CA:AA:CF:AE:23:D7:8A:8A:9B:6C:35:16:3B:7C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEWPsZyd2igP/LogPab/RDGn4RJNKSgdIhnZwNcUIWcB"]','2027-01-04T11:04:32.803+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released','stay');
  INSERT INTO "duties" VALUES('update_news','','2027-01-04T11:04:32.630+00:00','2027-01-04T11:04:32.630+00:00','2027-01-04T11:04:32.630+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-04T11:04:32.633+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-04T11:04:32.633+00:00','2027-01-04T11:04:32.634+00:00','2027-01-04T11:04:32.634+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-04T11:04:32.633+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-04T11:04:32.633+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-04T11:04:32.633+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-04T11:04:32.632+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-04T11:04:32.633+00:00','2027-01-04T11:04:32.661+00:00','2027-01-04T11:04:32.661+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-04T11:04:32.633+00:00','2027-01-04T11:04:32.661+00:00','2027-01-04T11:04:32.661+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-04T11:04:32.634+00:00','2027-01-04T11:04:32.661+00:00','2027-01-04T11:04:32.661+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-04T11:04:32.634+00:00','2027-01-04T11:04:32.661+00:00','2027-01-04T11:04:32.661+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-04T11:04:33.183+00:00','2027-01-04T11:04:33.183+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-04T11:04:32.703+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-04T11:04:34.806+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2027-01-04T11:04:34.988+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-04T11:04:33.174+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-04T11:04:33.182+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-04T11:04:34.686+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2027-01-04T11:04:34.806+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'94CE71CDFF023AEF',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,1,'','',NULL,'',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'45E9B97D5E6B2829DB0A7793E95BBE96C9012CA29ED7B4734B5C3961992925BA','2027-01-04T11:04:32.640+00:00','2027-01-05T11:04:32.640+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2027-01-04T11:04:34.806+00:00',NULL,NULL,'',8,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'75B2DA8569B0F0A2F4D0311FFC54FD54FEF52ADFB10C3D448217998A0124078C','2027-01-04T11:04:32.579+00:00','2027-01-04T11:04:32.660+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
