/** The records and views that the parts of the plugins feature exchange. */
import * as z from 'zod';
import { manifestSchema } from './manifest.ts';

export const digest = z.string().regex(/^[0-9a-f]{64}$/);
const texts = z.array(z.string());

export const release = z.object({
  digest,
  manifest: manifestSchema,
  signer: z.object({ name: z.string(), key: z.string() }).nullable(),
});
export type Release = z.infer<typeof release>;

export const author = z.object({
  name: z.string(),
  key: z.string(),
  status: z
    .enum(['pinned', 'known', 'revoked'])
    .describe('admins and trusted authors are pinned; other operators that may run work are known'),
});
export type Author = z.infer<typeof author>;

/** What an approval allowed a plugin: its signer's key, its lowest version, its tier, its permissions and its nodes. */
export const grant = z.object({
  key: z.string(),
  version: z.string(),
  tier: z.int(),
  permissions: texts,
  nodes: texts,
});
export type Grant = z.infer<typeof grant>;

export const behaviour = z.object({
  calls: z.int(),
  failures: z.int(),
  crashes: z.int(),
  used: texts.describe('the kinds of permission that it has used'),
  denied: texts.describe('what it tried without permission'),
});
export type Behaviour = z.infer<typeof behaviour>;

export const nodeReport = z.object({
  state: z.enum(['starting', 'running', 'restarting', 'refused', 'disabled', 'suspended', 'unreachable']),
  detail: z.string().nullable(),
  version: z.string().nullable().describe('the version that serves calls'),
  isCurrent: z.boolean().describe('the state refers to the latest change'),
  behaviour,
});
export type NodeReport = z.infer<typeof nodeReport>;

export const pluginView = z.object({
  ...release.shape,
  previous: texts.describe('versions that `rollback` returns to, in order'),
  nodes: z.array(nodeReport.extend({ node: z.string() })),
  rating: z.object({ score: z.int().describe('from 1 (high risk) to 6 (low risk)'), text: z.string(), reasons: texts }),
});
export type PluginView = z.infer<typeof pluginView>;

export const plan = z.object({
  release,
  installed: release.nullable(),
  nodes: texts,
  offline: texts,
  needsApproval: z.boolean(),
  revision: z.int(),
});
export type Plan = z.infer<typeof plan>;

export const logLine = z.object({ at: z.number(), sequence: z.int(), text: z.string() });
export const nodeLogLine = logLine.extend({ node: z.string() });
export type LogLine = z.infer<typeof logLine>;

export const row = z.record(z.string(), z.union([z.string(), z.number(), z.null()]));
export const script = z.strictObject({ digest, nodes: z.string().max(400), start: z.string().max(400) });
export type ScriptApproval = z.infer<typeof script>;

export const settings = z.object({
  scripts: z.boolean().default(false).describe('true: this node runs raw scripts from `robonet plugin script`'),
  on_violation: z
    .enum(['warn', 'stop'])
    .default('warn')
    .describe('when a plugin tries something without permission: warn, or stop it on all nodes'),
});
