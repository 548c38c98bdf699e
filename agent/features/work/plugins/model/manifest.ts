/** plugin.yaml: what a plugin offers and which permissions it needs. */
import * as z from 'zod';
import { PLUGIN_LIMITS as LIMITS } from './limits.ts';

export const MANIFEST_FILE = 'plugin.yaml';
export const FILE_NAME = /^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$/;

export const pluginName = z.string().regex(/^[a-z][a-z0-9-]{0,31}$/, {
  error: 'expected up to 32 lower-case letters, digits and -, starting with a letter',
});
const columnName = z.string().regex(/^(?!(?:node|plugin|constructor)$)[a-z][a-z0-9_]{0,31}$/, {
  error: 'expected up to 32 lower-case letters, digits and _, other than node and plugin',
});
const sentence = z
  .string()
  .trim()
  .regex(/^\P{Cc}{0,200}$/u, { error: 'expected one line of at most 200 characters' });
const VERSION_HINT = { error: 'expected three numbers, such as 1.0.0' };
/** An absolute path in a permission. The excluded characters have a special meaning in systemd's unit properties. */
const path = z
  .string()
  .max(200)
  .overwrite((text) => text.replace(/\/+/g, '/').replace(/(?<=.)\/$/, ''))
  .regex(/^(?:\/(?!\.{1,2}(?:\/|$))[^/\\:"'%\p{Cc}]+)+$/u, {
    error: 'expected an absolute path such as /var/log, without "..", quotes, \\, : or %',
  });
const readablePath = path.regex(
  /^(?!\/(?:proc|run|dev|tmp|plugin|state|scratch|robonet|var\/(?:run|tmp)|(?:etc|var\/lib)\/robonet)(?:\/|$))(?!\/(?:sys|var)$)/,
  {
    error: 'this path cannot be granted; list devices under `devices`, and name a folder inside /sys or /var',
  },
);
const host = z
  .string()
  .toLowerCase()
  .regex(/^(?:\*\.)?[a-z0-9][a-z0-9.-]{0,99}(?::(?:\d{1,5}|\*))?$/, {
    error: 'expected HOST, HOST:PORT or *.DOMAIN, without http:// or a path',
  });

const listOf = <Item extends z.ZodType>(item: Item): z.ZodDefault<z.ZodArray<Item>> =>
  z.array(item).max(LIMITS.entriesMax).default([]);
const mapOf = <Value extends z.ZodType>(key: z.ZodString, value: Value): z.ZodRecord<z.ZodString, Value> =>
  z
    .record(key, value, {
      error: (issue) =>
        issue.code === 'invalid_key' ? issue.issues[0]?.message : 'expected lines of the form NAME: VALUE',
    })
    .refine((map) => Object.keys(map).length <= LIMITS.entriesMax, {
      error: `expected at most ${String(LIMITS.entriesMax)} entries`,
    });

const permissionsSchema = z.strictObject({
  read: listOf(readablePath),
  devices: listOf(path.regex(/^\/dev\/\S+$/, { error: 'expected a path under /dev, such as /dev/ttyUSB0' })),
  http: listOf(host),
  mesh: listOf(z.enum(['kv', 'nodes'])),
  skills: listOf(z.string().regex(/^[a-z0-9][a-z0-9-]{0,39}$/, { error: 'expected the name of a skill' })),
});

const querySchema = z.strictObject({
  summary: sentence.default(''),
  nouns: listOf(z.string().regex(/^[a-z][a-z0-9 -]{0,39}$/, { error: 'expected lower-case words' })),
  columns: mapOf(columnName, z.enum(['text', 'count', 'bytes', 'percent', 'celsius', 'ms', 'seconds'])),
  metrics: z.boolean().default(false),
});

export const manifestSchema = z.strictObject({
  name: pluginName,
  version: z.string(VERSION_HINT).regex(/^\d{1,9}\.\d{1,9}\.\d{1,9}$/, VERSION_HINT),
  description: sentence.default(''),
  tier: z.int().min(0).max(4).default(3),
  main: z.string().regex(FILE_NAME, { error: "expected the name of a file in the plugin's folder" }),
  skills: mapOf(pluginName, sentence.meta({ empty: '' })).default({}),
  queries: mapOf(pluginName, querySchema).default({}),
  permissions: permissionsSchema.prefault({}),
});

export type Permissions = z.infer<typeof permissionsSchema>;
export type Query = z.infer<typeof querySchema>;
export type Manifest = z.infer<typeof manifestSchema>;

export function isJavaScript({ main }: Manifest): boolean {
  return /\.[cm]?[jt]s$/.test(main);
}

/** Returns one line of text for each of a plugin's permissions, such as "read /var/log". */
export function listPermissions({ tier, permissions }: Pick<Manifest, 'permissions' | 'tier'>): readonly string[] {
  return [
    ...permissions.read.map((each) => `read ${each}`),
    ...permissions.devices.map((each) => `${tier === 1 ? 'read and write' : 'read'} ${each}`),
    ...permissions.http.map((each) => `connect to ${each}`),
    ...permissions.mesh.map((each) => (each === 'kv' ? 'store keys in the mesh' : 'list the nodes')),
    ...permissions.skills.map((each) => `run the skill ${each}`),
  ];
}
