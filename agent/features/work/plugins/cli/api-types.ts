/** The text of robonet.d.ts, which `plugin new` writes for editors and type checkers. */
export const API_TYPES = `// The roboNet plugin API. A call without the permission that it needs throws an error.

export interface Plugin {
  /** A string result is printed as it is, anything else as JSON. An error gives exit code 1. */
  skills?: Record<string, (context: SkillContext) => unknown>;
  queries?: Record<string, (context: Context) => Row | Row[] | Promise<Row | Row[]>>;
  /** Tiers 1 and 2: called before the plugin is stopped. */
  stop?(): void | Promise<void>;
}

/** The columns that plugin.yaml declares. */
export type Row = Record<string, string | number | null>;

export interface SkillContext extends Context {
  readonly args: string[];
  /** All of standard input, up to 1 MiB. */
  input(): Promise<string>;
}

export interface Context {
  /** The name of this node. */
  readonly node: string;
  readonly permissions: Record<'read' | 'devices' | 'http' | 'mesh' | 'skills', string[]>;
  /** A file of the plugin, or one under \`read\` or \`devices\`. Of a larger file, the last 1 MiB. */
  readFile(path: string): string;
  listFiles(path: string): string[];
  /** Needs \`http\`. Times out after 10 s, and does not follow redirects. */
  fetch(url: string, options?: { method?: string; headers?: Record<string, string>; body?: string }): Promise<HttpResponse>;
  /** Tiers 1 and 2: one JSON value of up to 1 MiB, saved on this node. */
  readonly state: { get<Value>(): Promise<Value | null>; set(value: unknown): Promise<void> };
  /** Needs \`mesh: [kv]\`. Up to 64 JSON values of 2 KiB, shared by the plugin on all nodes. */
  readonly kv: { get<Value>(key: string): Promise<Value | null>; set(key: string, value: unknown): Promise<void>; delete(key: string): Promise<void> };
  /** Needs \`mesh: [nodes]\`. */
  nodes(): Promise<{ name: string; online: boolean; labels: Record<string, string> }[]>;
  /** Needs \`skills\`. Runs a skill on any node that has it, for at most a minute. */
  run(skill: string, args?: string[]): Promise<{ node: string; exitCode: number | null; stdout: string; stderr: string }>;
}

export interface HttpResponse {
  readonly status: number;
  readonly ok: boolean;
  readonly headers: { get(name: string): string | null };
  text(): Promise<string>;
  json(): Promise<unknown>;
}
`;
