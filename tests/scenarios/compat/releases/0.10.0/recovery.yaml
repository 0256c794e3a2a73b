at: 1799145871
key: RJ64-2XWR-S35P-VTTB-GPKG-5ND6-44UF-CIO2
hosts:
- id: 1
  hostname: pve3
  mac: 02:00:00:00:01:03
  server_type: nuc
  options: {}
  state: registered
  state_since: '2027-01-05T10:44:27.959Z'
  registered_at: '2027-01-05T10:44:27.959Z'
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
  state_since: '2027-01-05T10:44:29.651Z'
  registered_at: '2027-01-05T10:44:29.651Z'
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
  attention: null
  health: null
  usual: null
  builds:
  - id: 1
    kind: inspection
    noun: inspection
    outcome: null
    started_at: '2027-01-05T10:44:30.294Z'
    finished_at: null
next: null
