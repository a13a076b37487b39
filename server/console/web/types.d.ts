// The answers to the calls of ../calls.c. Times that end in _ms or _us are numbers in that unit.

export interface Status { code: string; message: string; detail: string | null; hint: string | null; position: number }
export interface Hello { cluster: string; node: number; is_up: boolean; is_open: boolean; offers_sign_in: boolean; problem: Status | null }
export interface Viewer { user: string; database: string; is_monitor: boolean; version: string }

export interface ClusterNode {
  id: number; state: 'up' | 'down' | 'leaving' | 'drained' | 'low on space' | 'slow disk'; host: string; sql_port: number; http_port: number;
  locality: string; version: string; silent_ms: number; replicas: number; leaders: number; bytes: number; requests: number;
  cpu_us: number; lag: number; disk_bytes: number; disk_fault: string;
  encryption: 'off' | 'waiting' | 'converting' | 'complete'; unconverted_bytes: number;
}
export interface Shard {
  id: number; start: string; leader: number; voters: number[]; learners: number[]; is_reference: boolean;
  lag: number; bytes: number; disk_bytes: number; requests: number; writes: number; cpu_us: number;
  by_table?: Record<number, { requests: number; writes: number } | undefined>;
}
export interface TableName { database: string; schema: string; name: string }
export interface Link { from: number; to: number; message: string; hint: string }
export interface PlacedTable extends TableName { id: number; shards: number[] }
export interface Slot { name: string; lag_ms: number; node: number; lost_reason: string }
export interface Finding { condition: string; severity: 'notice' | 'warning' | 'critical'; message: string; remedy: string; shard: number }
export interface Cluster {
  findings: Finding[];
  standby?: { role: string; state: string; lag_ms: number };
  reaches_majority: boolean; links: Link[]; resilience?: { failures: number; limit: string };
  node: number; is_from_leader: boolean; lost_majority: Status | null; warning: string | null; metadata_leader: number;
  underreplicated: number; in_one_region: number; rescued: number; rescue: string; balance_off: boolean;
  long_running: string[]; slots: Slot[];
  differences: string[]; unmet_rules: string[]; merging: number[]; hot_spots: { shard: number; message: string; hint: string }[];
  nodes: ClusterNode[]; shards: Shard[]; tables: PlacedTable[]; shard_count: number; leaderless: number; requests: number; bytes: number;
}

export interface Point {
  time_ms: number; statements: number; commits: number; errors: number; retries: number; median_us: number | null; p99_us: number | null;
  statement_time: number; lock_wait: number; disk_wait: number; remote_wait: number;
  data_bytes: number; free_bytes: number; memory_bytes: number; connections: number;
}
export interface History { missing: number[]; from_ms: number; until_ms: number; step_ms: number; points: Point[] }

export interface Session {
  pid: number; node: number; user: string; database: string; application: string; client: string; state: string; query: string;
  blocked_by: number[]; lock: string | null; lock_shard: number; may_signal: boolean; connected_us: number;
  query_us: number; state_ms: number; transaction_ms: number;
}
export interface Sessions { missing: number[]; total: number; sessions: Session[] }

export interface Statement {
  id: string; node: number; role: number; user: string; database: string; query: string;
  calls: number; rows: number; total_us: number; max_us: number; parts_us: Record<string, number>;
}
export interface Conflicts extends TableName { retries: number; failures: number }
export interface Contention { database: string; query: string; waits: number; wait_us: number; failures: number; remedy: string }
export interface Usage {
  user: string; database: string; active: number; statements: number; rows_read: number; bytes_read: number; queued_us: number; cpu_us: number;
}
export interface KeptPlan {
  id: string; plan: string; cause: string; since_ms: number; in_use: boolean; is_pinned: boolean; calls: number; typical_us: number;
  typical_reads: number;
}
export interface PlanHistory {
  id: string; role: number; database: string; query: string; plans: KeptPlan[]; worse: string | null; previous: string | null;
}
export interface Statements {
  missing: number[]; total_us: number; statements: Statement[]; conflicts: Conflicts[]; contention: Contention[]; usage: Usage[];
  histories: PlanHistory[];
}

export interface Index { name: string; enforces: boolean; scans: number }
export interface Table {
  schema: string; name: string; rows: number; bytes: number; disk_bytes: number; shards: number; full_scans: number; written: number;
  indexes: Index[];
}
export interface CachedIndex {
  node: number; schema: string; name: string; index: string; keys: number; changed_keys: number; keys_served: number; bytes: number;
  limit_bytes: number;
}
export interface Data {
  missing: number[]; databases: { name: string; tables: number; bytes: number }[]; tables: Table[];
  column_cache: { missing: number[]; indexes: CachedIndex[] };
}

export interface Branch {
  name: string; state: string; parent: string; has_parent: boolean; depth: number; layers: number; moment_ms: number;
  expires_ms: number; own_bytes?: number; pinned_bytes?: number;
}

export interface Result { columns?: string[]; rows?: (string | null)[][]; tag: string | null; row_count: number }
export interface Outcome {
  results: Result[]; result_count: number; notices: string; error: Status | null; duration_us: number; rolled_back: boolean;
}

export interface Job {
  kind: string; what: string; state: string; node: number; error: string; started_ms?: number; next_run_ms?: number;
  percent?: number; bytes?: number; left_ms?: number;
}
export interface Archive {
  name: string; scope: string; url: string; state: string; error: string; window_start_ms: number; window_end_ms: number;
  lag_ms: number; full_ms: number; verified_ms: number; keep_ms: number; gap_start_ms: number; gap_end_ms: number;
  is_damaged: boolean; trial_every_ms: number; trial_passed_ms: number; trial_error: string; restore_ms: number;
}
export interface Jobs { jobs: Job[]; archives: Archive[] }
export interface ClusterEvent { time_ms: number; node: number; level: string; text: string }
export interface Settings {
  missing: number[]; nodes: { id: number; values: Record<string, string> }[];
  stored: { role: string | null; database: string | null; values: string[] }[];
}

export interface Calls {
  hello: Hello; login: { token: string }; viewer: Viewer; logout: object; sessions: Sessions; signal: object; statements: Statements;
  plan: Outcome; data: Data; sql: Outcome; stop: object; cluster: Cluster; history: History; jobs: Jobs;
  events: { missing: number[]; events: ClusterEvent[] }; settings: Settings; branches: { branches: Branch[] };
  sign_in_address: { url: string }; sign_in: { token: string };
}

/** A page while it is shown. main.js calls refresh() every few seconds, but only while the tab is visible. */
export interface Page { content: Node[]; refresh(): Promise<void>; close?(): void }
export type OpenPage = (viewer: Viewer, params: URLSearchParams) => Page;

declare global {
  const Chart: typeof import('chart.js').Chart;
}
