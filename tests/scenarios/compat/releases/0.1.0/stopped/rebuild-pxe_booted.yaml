at: 1798202465
members:
- pve1
- pve2
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:40:53.527+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB): it is the default now',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:40:53.868+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:40:54.275+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk (nothing changes: registered)',1,'pve3',NULL,'registered','registered');
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:40:58.007+00:00','cluster.released','info','the others can do without pve3: it may leave now',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:40:58.007+00:00','host.rebuild_started','info','rebuild asked for by token environment: the installer will be offered to 02:00:00:00:01:03',1,'pve3',1,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(6,'2026-12-25T12:40:58.081+00:00','cluster.host_key_pinned','info','first SSH contact with pve3: its host key SHA256:bxpKISxnIwMHA9T3FPH1ZA+cSBNr2n5Gr/FU3e6AJMM is pinned; `provd cluster forget pve3` unpins it',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-25T12:40:59.481+00:00','cluster.leave','info','the cluster services of pve3 will not start again',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-25T12:41:00.385+00:00','cluster.leave','info','waits until the cluster sees pve3 offline',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-25T12:41:01.586+00:00','cluster.leave','info','pve3 was struck out of the cluster (pvecm delnode)',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-25T12:41:03.500+00:00','cluster.host_key_pinned','info','first SSH contact with pve1: its host key SHA256:G/kYWz0Qz7+E0F0CIy9v19FzXHUTI6YJyu64DPL2zvk is pinned; `provd cluster forget pve1` unpins it',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-25T12:41:03.959+00:00','cluster.leave','info','what pve3 left in /etc/pve was removed; a copy is on pve1: /var/lib/pve-cluster/backup/provd-pve3-1.tar.gz',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(12,'2026-12-25T12:41:04.067+00:00','cluster.left','info','pve3 is out of the cluster',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-25T12:41:04.083+00:00','cluster.leave','info','pve3 was restarted, to boot from the network',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(14,'2026-12-25T12:41:05.629+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'pve3',1,'pxe_ready','pxe_booted');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','44:96:96:36:4B:35:BA:46:74:93:9A:D7:D6:3D:B7:7E:9D:01:C5:B6:32:00:D3:D9:9B:0D:21:C6:BA:66:47:F6','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGvtKjabSLvjV/XQpwkfUKxu9fHdoS9ETzmFHByO7lvl"]','2026-12-25T12:40:56.262+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','A2:3F:B6:CA:0F:F7:77:C1:DE:71:E5:06:02:86:2E:67:98:DF:14:6A:87:55:4F:CB:FA:6D:53:FD:02:2E:0F:12','[]','2026-12-25T12:40:56.262+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','DC:94:66:76:EE:42:1D:C0:29:7F:7E:24:CD:F3:8D:00:D9:F7:5D:C5:45:EC:24:67:4A:BE:3A:FE:1E:A8:C6:5C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIxvngO969mkK5QAmuDCSPyMXyqmPH07cARw5k1X9eSU"]','2026-12-25T12:40:56.262+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'left');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','pxe_booted','2026-12-25T12:41:05.629+00:00','2026-12-25T12:40:53.868+00:00',NULL,NULL,'[]',NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','c38b3cb2b029ad593786a15e39c5a01c718d24878e7940ce5f28a97c0d0fa338',802816,802816,'03c72d5570cd1c0c0285928d5230f9647dc4bd44de54a4d01ebdb6a8dbbe119e','2026-12-25T12:40:53.527+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-25T12:40:57.094+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','rebuild','token environment','2026-12-25T12:40:57.094+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDsBMYWNOMwOGe+mrWuNNL9Jihp0+9+s+igcx4MBM9lg provd-operation-1',X'92E850D9BB2EFB72BC5D603CC59441D348ED63F939566150644F15ED30909AC527B9786DAB2E2F7C96636783C8D166A78E4DAC37AEF566FCA424E0C943CDE206968D8459747749D5',NULL,NULL,NULL,NULL,0,NULL,1);
  INSERT INTO "sign_in_links" VALUES(X'16A94FE18D842710F3A933FEC7DFDED615D01C7F491485030FBADA2ED789FE01','2026-12-25T12:40:52.881+00:00','2026-12-26T12:40:52.881+00:00',NULL);
  INSERT INTO "tokens" VALUES(1,'environment',X'428F959768D84666A91608AF00BC45F9F4F261BB45E9CB87637796DF1A83E573','2026-12-25T12:40:52.861+00:00','2026-12-25T12:40:53.458+00:00',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',14);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
