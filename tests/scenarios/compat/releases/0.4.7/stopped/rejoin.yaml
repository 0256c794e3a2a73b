at: 1798202150
members:
- pve1
- pve2
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:35:24.583+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:35:25.648+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:35:25.834+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:35:27.812+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:03',1,'pve3',1,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:35:27.969+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-25T12:35:28.441+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'pve3',1,'pxe_ready','pxe_booted');
  INSERT INTO "activity" VALUES(7,'2026-12-25T12:35:28.715+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-25T12:35:29.020+00:00','boot.initrd','info','downloaded proxmox.iso: 72 KiB in 0.001 s',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-25T12:35:30.482+00:00','host.answer_sent','info','answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'pve3',1,'pxe_booted','installing');
  INSERT INTO "activity" VALUES(10,'2026-12-25T12:35:30.743+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-25T12:35:33.237+00:00','host.install_reported','info','installed as pve3.home.arpa; 3 SSH host keys pinned',1,'pve3',1,'installing','installed');
  INSERT INTO "activity" VALUES(12,'2026-12-25T12:35:34.402+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-25T12:35:37.283+00:00','host.phoned_home','info','the new system reported from 127.77.1.3',1,'pve3',1,'installed','first_boot');
  INSERT INTO "activity" VALUES(14,'2026-12-25T12:35:37.626+00:00','profile.started','info','applying the profile: data disks',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-25T12:35:38.389+00:00','profile.applied','info','data disks: no change needed',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(16,'2026-12-25T12:35:39.573+00:00','host.join_started','info','joining the cluster',1,'pve3',1,'first_boot','joining');
  INSERT INTO "activity" VALUES(17,'2026-12-25T12:35:41.586+00:00','join.started','info','the cluster has a new member pve3: starting corosync',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(18,'2026-12-25T12:35:42.081+00:00','join.progress','info','stopping pve-cluster',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(19,'2026-12-25T12:35:43.365+00:00','join.progress','info','corosync did not start, see `journalctl -u corosync`',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(20,'2026-12-25T12:35:47.679+00:00','cluster.node_removed','info','pve3 was removed from the cluster (pvecm delnode)',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(21,'2026-12-25T12:35:49.669+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:N647OCJbvyt0Wv3YOES+OMbF5Z5qe5hksnbYwnppE8U of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(22,'2026-12-25T12:35:50.194+00:00','cluster.files_removed','info','what pve3 left in /etc/pve was removed; a copy is on pve1: /var/lib/pve-cluster/backup/provd-pve3-1.tar.gz',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(23,'2026-12-25T12:35:50.279+00:00','host.broken_off','info','failed: the host boots from its local disk',1,'pve3',1,'joining','failed');
  INSERT INTO "activity" VALUES(24,'2026-12-25T12:35:50.279+00:00','operation.failed','error','rebuild of pve3 failed: the join ended on pve3 with the message: corosync did not start, see `journalctl -u corosync`. “Retry from join” on the host''s page joins again without a reinstallation.',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(25,'2026-12-25T12:35:50.689+00:00','host.rejoin_started','info','retry from join started by token environment',1,'pve3',2,'failed','first_boot');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','C3:96:44:D1:8E:E5:17:CB:7C:C2:4B:13:50:CC:32:B0:64:DA:9B:54:A6:ED:9B:FC:4E:E6:6B:30:78:46:B2:8A','[]','2026-12-25T12:35:26.530+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','86:28:64:0C:7A:54:73:D0:61:86:A6:D7:18:4A:A9:64:3F:FE:59:7B:33:FA:73:38:2E:03:EC:59:01:D3:DD:D1','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOLFSgMarvVgRUTYjmRCcZO6etk/6iyhRncvToubAi1c"]','2026-12-25T12:35:26.530+00:00');
  INSERT INTO "hardware" VALUES(1,'2026-12-25T12:35:37.283+00:00','{"identity": "2b0ea56a47429ead0c6da4c3f3d1dc38", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": ""}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false}');
  INSERT INTO "hardware_history" VALUES(1,1,'2026-12-25T12:35:37.283+00:00','2026-12-25T12:35:37.283+00:00','{"identity": "2b0ea56a47429ead0c6da4c3f3d1dc38", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": ""}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','first_boot','2026-12-25T12:35:50.689+00:00','2026-12-25T12:35:25.834+00:00','127.77.1.3','9f1c2b00-5d3a-4c86-9be1-020000000103','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBM9aKwAAnNcYm8IWU60nqy4mGDYcQzpY+8DthS8AJHd2xLOJbXopNdsmGYFKbr/edpbxHCY1SizVbnPPzguVB1M=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEtPFSPNskG54XL9sB+lpafKv6YLTpz8pj0/XcXhHGZX", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQDXzCqV1Go0tBILhd8DM+gk9h0E+2yfVLBKHyeBeioqzI1Aoznm98T5Clc3n59RTw8ev4ecZ8K6lCqaxX0S1zFJBmXLZY55s8Z7/NN5+vjtnkKnVwPSRopww/lddhNfz8e7VSZJ0/Hsn8HVeIJTWoO5/kYC04NnsOGEWGrMhwc1zQ=="]',32256,NULL,'');
  INSERT INTO "identities" VALUES(1,'{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": ""}]}',1,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-25T12:35:25.648+00:00',1);
  INSERT INTO "locks" VALUES('host/1',2,'2026-12-25T12:35:50.689+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','rebuild','token environment','2026-12-25T12:35:27.812+00:00','failed','the join ended on pve3 with the message: corosync did not start, see `journalctl -u corosync`','2026-12-25T12:35:50.279+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKao0LKyPXGFQ0YeTwvc6EVAK0YSe3ey2GBKkIcF+YzM provd-operation-1',NULL,NULL,'2026-12-25T12:35:30.482+00:00',NULL,1,'02:00:00:00:01:03',1,'[]','["\u201cRetry from join\u201d on the host''s page joins again without a reinstallation."]','',0,'failed');
  INSERT INTO "operations" VALUES(2,1,'pve3','rejoin','token environment','2026-12-25T12:35:50.689+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "profile_steps" VALUES(1,'data disks','first_boot','done','no change needed');
  INSERT INTO "retries" VALUES(1,1,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKao0LKyPXGFQ0YeTwvc6EVAK0YSe3ey2GBKkIcF+YzM provd-operation-1',X'7207BC10B01B58219F19A85134FEE3C598A2C14A1BDAA3D4665224BEC3619F1893E8573530D898B9107F97B4568A2B7CAC7FD8C59118913795608D41E690BBD65FFDCAE39D944438','2026-12-26T12:35:30.482+00:00');
  INSERT INTO "sign_in_links" VALUES(X'47318444B3F06999D885F481570831FA2C7742DE028352587CD157C87A41A882','2026-12-25T12:35:25.133+00:00','2026-12-26T12:35:25.133+00:00',NULL,'','admin');
  INSERT INTO "tokens" VALUES(1,'environment',X'024B40AD3357F070262380735F84602FB64DF53182C82F8F0A84E1A76D693C8F','2026-12-25T12:35:24.583+00:00','2026-12-25T12:35:25.211+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',2);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',25);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
