at: 1799491802
key: O2XV-XTCY-6YFB-ZNGS-ZPRN-P4UH-OCY6-MFGJ
hosts:
- id: 1
  hostname: pve3
  mac: 02:00:00:00:01:03
  server_type: nuc
  options: {}
  state: registered
  state_since: '2027-01-09T10:49:56.834Z'
  registered_at: '2027-01-09T10:49:56.834Z'
  ip: null
  hardware_id: null
  memory_mib: null
  inventory_pending: false
  retry_until: null
  protected: null
  armed_until: null
  operation_id: null
  expected: null
  expected_by: null
  attention: null
  health:
    node: pve3
    host_id: 1
    status: unknown
    message: pve3 is online, but provd has not read its pools.
    since: null
    silent_since: null
    needs_attention: false
    online: true
    contact: online
    degraded: []
    pools_checked_at: null
    pending_updates: null
    updates_obstacle: null
    support_ended: null
    needs_restart: false
    pinned_kernel: null
    settings_saved_at: null
  usual: null
  builds: []
- id: 2
  hostname: spare
  mac: 02:00:00:00:01:04
  server_type: nuc
  options: {}
  state: registered
  state_since: '2027-01-09T10:49:59.081Z'
  registered_at: '2027-01-09T10:49:59.081Z'
  ip: null
  hardware_id: null
  memory_mib: null
  inventory_pending: false
  retry_until: null
  protected: null
  armed_until: null
  operation_id: 1
  expected: null
  expected_by: null
  attention: power
  health: null
  usual: null
  builds:
  - id: 1
    kind: inspection
    noun: inspection
    outcome: null
    started_at: '2027-01-09T10:50:00.739Z'
    finished_at: null
next: null
