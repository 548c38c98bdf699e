/** What the services feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract.ts';
import { approvalReason, nodeReference, nothing } from '#agent/platform/inputs.ts';
import { grantSchema } from '#agent/platform/sandbox/grant.ts';
import { errors } from './errors.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';

export const serviceName = z.string().regex(/^[a-z0-9][a-z0-9-]{0,39}$/, { error: 'expected at most 40 lowercase letters, digits and dashes' });
const variable = z.string().regex(/^[A-Za-z_]\w{0,63}$/, { error: 'expected the name of an environment variable' });
const text = z.string().refine((value) => !value.includes('\0'), { error: 'contains a zero byte' });

/** A service without its name. */
export const serviceSpec = z.strictObject({
  command: z.array(text).min(1).readonly().describe('the program and its arguments'),
  replicas: z.int().min(0).max(LIMITS.replicasMax).default(1).describe('at most one runs on each node'),
  needs: z.string().max(1_000).default('').describe('what a node must have, as for `robonet run --needs`'),
  on: z.array(nodeReference).readonly().default([]).describe('only these nodes'),
  env: z.record(variable, text).default({}),
  secrets: z.record(variable, z.string().min(1).max(128)).default({}).describe('environment variable: name of a secret'),
  port: z.int().min(1).max(65_535).optional().describe('TCP port that a healthy replica listens on'),
  health: z
    .string()
    .regex(/^\/[!-~]{0,200}$/, { error: 'expected an HTTP path such as /healthz' })
    .optional()
    .describe('HTTP path on `port` that must return 2xx or 3xx'),
  memoryBytes: z
    .int()
    .min(4 * 1024 * 1024, { error: 'expected at least 4M' })
    .optional(),
  grant: grantSchema.optional(),
  generation: z.int().min(0).optional().describe('change it to restart the replicas'),
});
export type ServiceSpec = Readonly<z.infer<typeof serviceSpec>>;

const replicaStatus = z.object({
  version: z.string(),
  state: z.enum(['starting', 'healthy', 'failing', 'stopping', 'unreachable']),
  restarts: z.int(),
  detail: z.string().nullable().describe('why it is not healthy'),
});
export type ReplicaStatus = z.infer<typeof replicaStatus>;

const nodeReport = z.object({ refusal: z.string().nullable(), replicas: z.array(replicaStatus.extend({ name: serviceName })) });
export type NodeReport = z.infer<typeof nodeReport>;

export const serviceView = z.strictObject({
  name: serviceName,
  spec: serviceSpec,
  previous: serviceSpec.nullable().describe('what `--rollback` returns to'),
  revision: z.int(),
  version: z.string().describe('digest of everything in `spec` but the number of replicas'),
  state: z.enum(['healthy', 'starting', 'updating', 'degraded']),
  replicas: z.array(replicaStatus.extend({ node: z.string(), aid: z.string() })),
  unplaced: z.string().nullable().describe('why some replicas have no node'),
});
export type ServiceView = z.infer<typeof serviceView>;

const applied = z.object({
  change: z.enum(['created', 'updated', 'unchanged']),
  /** One line for each changed field, such as "replicas: 1 -> 3". */
  diff: z.array(z.string()),
  version: z.string(),
  needsApproval: z.boolean(),
  /** Pass it to `approved()`. The service changes when the request is approved. */
  request: z.string().nullable(),
});
export type Applied = z.infer<typeof applied>;

const logLine = z.object({ at: z.number(), text: z.string() });
export type LogLine = z.infer<typeof logLine>;
export const nodeLogLine = logLine.extend({ node: z.string(), isError: z.boolean().describe("`text` says why this node's log cannot be read") });
export type NodeLogLine = z.infer<typeof nodeLogLine>;

const logQuery = { name: serviceName, lines: z.int().min(1).max(LIMITS.logLinesMax).default(100) };

export const contract = {
  api: {
    'services.apply': {
      summary: 'Create a service or replace its definition. A grant or a secret needs approval.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({
        name: serviceName,
        spec: serviceSpec,
        /** Change it only if it is at this revision; 0 if it must be new. */
        ifRevision: z.int().min(0).optional(),
        reason: approvalReason.optional(),
        dryRun: z.boolean().default(false),
        /** Accept it even if no node can run it now. */
        skipPlacement: z.boolean().default(false),
      }),
      output: applied,
    },
    'services.list': {
      summary: 'All services, or one, with the state of each replica. Needs no quorum.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ name: serviceName.optional() }),
      output: z.array(serviceView),
    },
    'services.stop': {
      summary: 'Stop all replicas and remove the service. Returns the nodes that have not confirmed it.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({ name: serviceName }),
      output: z.object({ unconfirmed: z.array(z.string()) }),
    },
    'services.logs': {
      summary: 'The output of the replicas of a service.',
      role: 'user',
      risk: 'read',
      input: z.strictObject({ ...logQuery, node: nodeReference.optional(), follow: z.boolean().default(false) }),
      output: nodeLogLine,
      streams: 'items',
    },
  },
  rpc: {
    'services.report': { summary: 'The replicas on this node, and whether it accepts more.', access: 'read', input: nothing.loose(), output: nodeReport },
  },
  streams: {
    'services.tail': {
      summary: "The last lines of a service's log on this node, after a cursor.",
      access: 'work',
      input: z.object({ ...logQuery, after: z.string().max(300).optional() }),
      output: logLine.extend({ cursor: z.string() }),
    },
  },
  errors,
  events: {
    SERVICE_PLACED: 'the scheduler changed where a service runs, or which version a replica runs',
    SERVICE_FAILING: 'a replica on this node cannot start, has exited, or fails its health check',
    SERVICE_DEGRADED: 'a service has fewer replicas on reachable nodes than it should',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    services: typeof contract;
  }
}
