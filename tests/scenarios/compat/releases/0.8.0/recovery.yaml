at: 1798843806
key: TSEX-HWRV-6XJ7-K7DL-KC2T-U52X-HGWW-RWCY
hosts:
- id: 1
  hostname: pve3
  mac: 02:00:00:00:01:03
  server_type: nuc
  options: {}
  state: registered
  state_since: '2027-01-01T22:49:43.565Z'
  registered_at: '2027-01-01T22:49:43.565Z'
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
    status: well
    message: pve3 is online.
    since: null
    silent_since: null
    needs_attention: false
    online: true
    contact: online
    degraded: []
    pools_checked_at: '2027-01-01T22:50:02.681Z'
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
  state_since: '2027-01-01T22:49:54.679Z'
  registered_at: '2027-01-01T22:49:54.679Z'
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
    outcome: null
    started_at: '2027-01-01T22:49:59.970Z'
    finished_at: null
next: null
