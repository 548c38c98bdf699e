/** The definition of a service. */
import * as z from 'zod';
import { publishSpec } from '#agent/features/deploy/ingress/public/publish-spec.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { grantSchema } from '#agent/platform/sandbox/grant.ts';
import {
  containerName,
  containerSpec,
  containersSchema,
  containerValue,
} from '#agent/platform/workloads/container-spec.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { volumesSpec } from './volume-spec.ts';

export const serviceName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,39}$/, { error: 'expected at most 40 lowercase letters, digits and dashes' });
const variable = z.string().regex(/^[A-Za-z_]\w{0,63}$/, { error: 'expected the name of an environment variable' });
export const text = z.string().refine((value) => !value.includes('\0'), { error: 'contains a zero byte' });
const nodeOrLabel = z.string().regex(/^[^\s=,]+(?:=[^\s=,]+)?$/, { error: 'expected a node, or a label as KEY=VALUE' });
const stageMs = z
  .int()
  .min(0)
  .max(24 * HOUR, { error: 'expected at most 24h' });

export const scheduleName = z
  .string()
  .regex(/^[A-Za-z0-9][\w-]{0,39}$/, { error: 'expected at most 40 letters, digits, dashes and underscores' });
const scheduleSpec = z.strictObject({
  cron: text.max(100),
  timezone: text.max(64).optional().describe("default: the node's"),
  container: containerName,
  command: z
    .union([containerValue, z.array(containerValue).min(1).readonly()])
    .describe('a script for the shell of the container, or a program and its arguments'),
  user: containerSpec.shape.user,
  skipsMissed: z.boolean().optional().describe('no run makes up for a time that was missed'),
});
export type ScheduleSpec = Readonly<z.infer<typeof scheduleSpec>>;

/**
 * The definition of a service, without its name. A new field must be optional and have no default, or the versions of
 * stored services would change.
 */
export const serviceSpec = z.strictObject({
  command: z.array(text).readonly().default([]).describe('the program and its arguments; empty with `containers`'),
  containers: containersSchema.optional().describe('by name; they run together on one node'),
  replicas: z.int().min(0).max(LIMITS.replicasMax).default(1).describe('at most one runs on each node'),
  needs: z.string().max(1_000).default('').describe('what a node must have, as for `robonet run --needs`'),
  on: z.array(nodeReference).readonly().default([]).describe('only these nodes'),
  env: z.record(variable, text).default({}),
  secrets: z
    .record(variable, z.string().min(1).max(128))
    .default({})
    .describe('environment variable: name of a secret'),
  port: z.int().min(1).max(65_535).optional().describe('TCP port that a healthy replica listens on'),
  health: z
    .string()
    .regex(/^\/[!-~]{0,200}$/, { error: 'expected an HTTP path such as /healthz' })
    .optional()
    .describe('HTTP path on `port` that must return 2xx or 3xx'),
  healthCommand: z
    .array(text)
    .min(1)
    .readonly()
    .optional()
    .describe('a program and its arguments that must exit with 0'),
  startPeriodMs: z
    .int()
    .min(SECOND, { error: 'expected at least 1s' })
    .max(24 * HOUR, { error: 'expected at most 24h' })
    .optional()
    .describe('time for a new process to pass its first health check'),
  onUnhealthy: z
    .enum(['report', 'restart'])
    .optional()
    .describe('what failed checks cause; default: `report` for containers without `health` or `healthCommand`'),
  stopTimeoutMs: z
    .int()
    .min(SECOND, { error: 'expected at least 1s' })
    .max(LIMITS.stopTimeoutMsMax, { error: 'expected at most 10m' })
    .optional()
    .describe('time between SIGTERM and SIGKILL'),
  memoryBytes: z
    .int()
    .min(4 * 1024 * 1024, { error: 'expected at least 4M' })
    .optional(),
  grant: grantSchema.optional(),
  volumes: volumesSpec.optional(),
  publish: publishSpec.optional().describe('its name on the network; changing it restarts nothing'),
  mode: z.enum(['replicated', 'global']).optional().describe('`global`: on each matching node; `replicas` is 1 or 0'),
  nodeEnv: z.record(nodeOrLabel, z.record(variable, containerValue)).optional().describe('variables by node or label'),
  failover: z
    .enum(['automatic', 'always', 'manual'])
    .optional()
    .describe(
      '`always`: it fails over even if that loses synced writes; `manual`: it keeps running while its node is cut off',
    ),
  canary: text.min(1).max(1_000).optional().describe('the nodes or labels that an update reaches first, with commas'),
  updateParallelism: z.int().min(0).optional().describe('nodes in one stage of an update; 0 for all'),
  updateDelayMs: stageMs.optional().describe('between stages'),
  updateMonitorMs: stageMs.optional().describe('how long an updated replica must stay healthy'),
  updateFailureAction: z.enum(['pause', 'rollback', 'continue']).optional().describe('for a global service'),
  updateMaxFailureRatio: z.number().min(0).max(1).optional().describe('of its nodes, on which an update may fail'),
  stopped: z.array(containerName).readonly().optional().describe('the containers that the owner has stopped'),
  schedules: z.record(scheduleName, scheduleSpec).optional().describe('commands that its node runs in a container'),
  generation: z.int().min(0).optional().describe('change it to restart the replicas'),
  sealed: z
    .strictObject({ key: z.string().max(128), version: z.string().max(32), values: z.base64() })
    .optional()
    .describe('set by the agent, on a node that lacks the key of the values'),
});
/** Rises with each value that an agent of the previous release cannot read; see `cluster/spec-format.ts`. */
export const SPEC_FORMAT = 8;
export type ServiceSpec = Readonly<z.infer<typeof serviceSpec>>;
