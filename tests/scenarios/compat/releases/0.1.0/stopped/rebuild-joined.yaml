at: 1798202479
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
join:
  err: ''
  out: |
    Establishing API connection with host '127.77.0.1'
    Login succeeded.
    check cluster join API version
    Request addition of this node
    Join request OK, finishing setup locally
    stopping pve-cluster service
    backup old database to '/var/lib/pve-cluster/backup/config-1798202478.sql.gz'
    waiting for quorum...OK
    (re)generate node files
    generate new node certificate
    merge authorized SSH keys
    generated new node certificate, restart pveproxy and pvedaemon services
    successfully added node 'pve3' to cluster.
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
  INSERT INTO "activity" VALUES(15,'2026-12-25T12:41:05.857+00:00','boot.kernel','info','read the installer''s kernel: 48.8 KiB',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(16,'2026-12-25T12:41:05.997+00:00','boot.initrd','info','read proxmox.iso: 788 KiB in 0.001 s',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(17,'2026-12-25T12:41:06.863+00:00','host.answer_sent','info','answer sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'pve3',1,'pxe_booted','installing');
  INSERT INTO "activity" VALUES(18,'2026-12-25T12:41:07.172+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(19,'2026-12-25T12:41:11.760+00:00','host.install_reported','info','installed as pve3.home.arpa; its SSH host keys are pinned',1,'pve3',1,'installing','installed');
  INSERT INTO "activity" VALUES(20,'2026-12-25T12:41:12.819+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk (nothing changes: installed)',1,'pve3',1,'installed','installed');
  INSERT INTO "activity" VALUES(21,'2026-12-25T12:41:16.061+00:00','host.phoned_home','info','called home from 127.77.1.3',1,'pve3',1,'installed','first_boot');
  INSERT INTO "activity" VALUES(22,'2026-12-25T12:41:16.917+00:00','host.join_started','info','its turn to join the cluster',1,'pve3',1,'first_boot','joining');
  INSERT INTO "activity" VALUES(23,'2026-12-25T12:41:18.142+00:00','rebuild.note','info','asked pve1 (127.77.0.1) to take pve3 into the cluster',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','A2:3F:B6:CA:0F:F7:77:C1:DE:71:E5:06:02:86:2E:67:98:DF:14:6A:87:55:4F:CB:FA:6D:53:FD:02:2E:0F:12','[]','2026-12-25T12:41:16.833+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','DC:94:66:76:EE:42:1D:C0:29:7F:7E:24:CD:F3:8D:00:D9:F7:5D:C5:45:EC:24:67:4A:BE:3A:FE:1E:A8:C6:5C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIxvngO969mkK5QAmuDCSPyMXyqmPH07cARw5k1X9eSU"]','2026-12-25T12:41:16.833+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'left');
  INSERT INTO "hardware" VALUES(1,'2026-12-25T12:41:11.760+00:00','{"identity": "2b0ea56a47429ead0c6da4c3f3d1dc38", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103", "wwn": "eui.0025380001030001", "wwn_id": ""}]}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','joining','2026-12-25T12:41:16.917+00:00','2026-12-25T12:40:53.868+00:00','127.77.1.3','9f1c2b00-5d3a-4c86-9be1-020000000103','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBALgUNmd6LLflyASQgi/Hpap07edBL17VPfOeHOmZxVx9dwprzqga84Gwj8vcAM5H0atSNPwo+VZxfZJOKxfun0=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEyNsJvdNYg1qVUF9puP4khxGAWv5NnBYVGG1EOQBd67", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQChvlFeHGHAhoBfMw4tVMfJbjhLrpIkSN80kcBV5s+vv97qR6L6KX+8E+m6cxGVr45wvFrE2eSgIcBfhkrUtkLWVWiAeKCOc5V3RDGqO/dlKeIAhEiZUGwkZMKZWfhhpHxVsauhN4yD3XYyHEgNs+OSoASbiztoZxVIIeft+MljFOAyFN8x0KH31wLDtbpxmFNz6Tui8TomYE4KipDsuu5keK0WFlsMw/DUkkcqTT5FUf+00EFcHE+kxD+//TGec1A8Rb3dBgEsrDOj50quSE/U+FaxebwWdnX7YR/Po33gMW4jAGJiPF6iSK34log3uKiFfgQJ7V8uLG8Y70xniWJ1"]',NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','c38b3cb2b029ad593786a15e39c5a01c718d24878e7940ce5f28a97c0d0fa338',802816,802816,'03c72d5570cd1c0c0285928d5230f9647dc4bd44de54a4d01ebdb6a8dbbe119e','2026-12-25T12:40:53.527+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-25T12:40:57.094+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2026-12-25T12:41:16.644+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','rebuild','token environment','2026-12-25T12:40:57.094+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDsBMYWNOMwOGe+mrWuNNL9Jihp0+9+s+igcx4MBM9lg provd-operation-1',X'92E850D9BB2EFB72BC5D603CC59441D348ED63F939566150644F15ED30909AC527B9786DAB2E2F7C96636783C8D166A78E4DAC37AEF566FCA424E0C943CDE206968D8459747749D5',X'17F43AC29D9DA11E9B5CA93F471B5EA4322EDC8786172BF4A6130A7887D02F23',X'5DC82B26FA0FAFF2D7F9460F1AEA0C9A97F07894DE2BB08627FFA734C39C8295B0906DC2A364ACABC5716582FAD891EDAB01E3B2917DAE8C5729A5EB803B58FC5435C9D7B7FEE279CFD44D1DCDD1628F359284D4CC750AD5D9739539C2CB49566C3DEDA9C9C91FDB395F55D4DE997C9F49AF7A686D9B370611872C738F28A86F6BE6D6866FF76A000236A1F4875D4C0031132FA721617431C72178C5B96DC560134A7B8BECAD32A9C6AA0221AA157EE690ABA0A9514F806123D3A6032C2A8FDED3B8D3AB3A202437A210B86EA8CA24EF5D700783CE6D594FED464A1AA348604BC7D40EBB1F4495F220B7A1086FB8E61AF77EBFC9C48A74E2555F2317100B0968E730FE259DB667247DEE9CE0F1421F85F65D3F9CAB6075B4D1FB1030E76111913CE92A41B82E3B4BA0E7F3E0DE549913FA8AD436A8852B9E69214C26D73927418330636093F72983963A4EDBCC74A7CD32C4AF44F13C9A4AC5183EB660569A1354076B09C0DAB173F27804F15BD7E2814C9825CB0AAF7FCDEA4E555F641440E0F2DB3B8C90B27B0E1853DFE1B94B97FDABDA3E909C90F7D97032575CEB1E7567E32D774D7C9169D65AE26975F8E47686A101C14CC23E60AFDD8E86D77C5F66A1CBD7A096FA1B08A89C263585AE3CEB80D94D83798C9A9E2723129B33E7E7AF99060B6549F94DEC5430925316F4AE3124DAA3783B01C3C505FE1FB7662D9EE21B34A66C8062B7C6FB4D50964A8497239EC05B18EC4259934D833FD4C648A2CC023E9BAC66F92D2CA3018F96E6FD302373120352F77B8D721DBCC86050D3860AF1486F0A5F5333AB919E159186E75B262D51059A1FB11971DA0441C48BCCE715D53F0511CD9A4B70129E9081A7B52018B9D02D2F0DFEFC7E0C60B64C62F26BAADC2C71841A1F2A2E979DF39FAB59EE2211A271CA15A1A36BCC6C10B78EF97F816906042CB4962A4DE1AE8F455C3F59AE2F0492E492EE61DABC0E398CF625D7877E0879F0DC780F45CD39C977CE8BB1580F721960980C76C6CB3F7A5693183B8B42F9D436EFEE55C6B89E05F9D749ACE43396E102C3E8E8E38542A7EA40BDB29293B2C20C4C2B2827997400B542EEBFA415C3C265DADC1A5CFBC0983308597B98A6F1664F0C7740DB7493C8B777852026EA2F4471B3','2026-12-25T12:41:06.863+00:00','127.0.0.1 2b0ea56a47429ead0c6da4c3f3d1dc38',1,'02:00:00:00:01:03',1);
  INSERT INTO "sign_in_links" VALUES(X'16A94FE18D842710F3A933FEC7DFDED615D01C7F491485030FBADA2ED789FE01','2026-12-25T12:40:52.881+00:00','2026-12-26T12:40:52.881+00:00',NULL);
  INSERT INTO "tokens" VALUES(1,'environment',X'428F959768D84666A91608AF00BC45F9F4F261BB45E9CB87637796DF1A83E573','2026-12-25T12:40:52.861+00:00','2026-12-25T12:40:53.458+00:00',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',23);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
