import * as z from 'zod';
import { serviceName } from '#agent/features/deploy/services/public/spec.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import { errors } from './public/errors.ts';
import {
  appScheduleInput,
  cron,
  minAgeMs,
  nodeScheduleInput,
  runResult,
  scheduled,
  timezone,
} from './public/schemas.ts';

const dryRun = z.boolean().default(false);
const run = z.string().min(1).max(100).describe('a repeated call with the same value continues the first');

export const nodeProgress = z.object({
  at: z.number(),
  phase: z.enum(['draining', 'installing', 'rebooting', 'checking', 'done', 'failed']),
  text: z.string(),
});
export type NodeProgress = z.infer<typeof nodeProgress>;

/**
 * A node's report on its step of the rollout. An update that a hold or weekly window has postponed has the phase `done`
 * and `isPostponed`.
 */
const turnReport = nodeProgress.extend({ isPostponed: z.boolean().optional(), isDownloading: z.boolean().optional() });
export type TurnReport = z.infer<typeof turnReport>;

export const appUpdates = z.object({
  minAgeMs,
  checkedAt: z.number().nullable(),
  available: z
    .array(
      z.object({
        container: z.string(),
        image: z.string(),
        digest: z.string(),
        since: z.number().describe('when it was built or first seen'),
      }),
    )
    .describe('newer images that were not installed'),
  last: z.object({ at: z.number(), outcome: z.enum(['updated', 'undone', 'failed']), text: z.string() }).nullable(),
});

const schedule = z.object({ workflow: z.string(), schedule: z.string(), nextAt: z.number().nullable() });
export const overview = z.object({
  apps: z.array(schedule.extend({ name: z.string(), ...appUpdates.shape })),
  nodes: schedule
    .extend({ progress: z.array(z.object({ node: z.string(), last: nodeProgress.nullable() })) })
    .nullable(),
});
export type Overview = z.infer<typeof overview>;

const nodeSchedule = z.object({
  cron,
  timezone,
  mayReboot: z.boolean(),
  nodes: z.array(z.string()).describe('the identities of the nodes that it covers'),
  nextAt: z.number().nullable(),
  suspended: z.string().nullable().describe('why it does not run'),
  runningSince: z.number().nullable(),
});
export type NodeSchedule = z.infer<typeof nodeSchedule>;

export const contract = {
  api: {
    'autoupdate.list': {
      summary: 'The schedules of unattended updates, and their last results. Asks no registry.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: overview,
    },
    'autoupdate.node-schedule': {
      summary: "The approved schedule for the nodes' packages, or null. Asks no other node.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: nodeSchedule.nullable(),
    },
    'autoupdate.schedule-app': {
      summary: "Update an app's images on a schedule. Omitted fields keep their values.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'schedule the updates of {name}',
      input: appScheduleInput.extend({ dryRun }),
      output: scheduled,
    },
    'autoupdate.schedule-nodes': {
      summary: "Update the nodes' packages on a schedule. Omitted fields keep their values.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'schedule the updates of nodes',
      input: nodeScheduleInput.extend({ dryRun }),
      output: scheduled,
    },
    'autoupdate.run-app': {
      summary: "Install an app's newer images that are old enough and have not failed, and notify the owner.",
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'approval',
      timeline: 'update {name}',
      input: z.strictObject({ name: serviceName, minAgeMs: minAgeMs.default(0) }),
      output: runResult,
    },
    'autoupdate.run-nodes': {
      summary: 'Update the nodes one at a time, if their approved schedule allows it now.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'update the packages of nodes',
      input: z.strictObject({ run }),
      output: runResult,
    },
  },
  rpc: {
    'autoupdate.progress': {
      summary: "This node's last update of packages.",
      access: 'read',
      forRemote: true,
      touches: 'unprotected',
      input: z.object({}),
      output: nodeProgress.extend({ run: z.string().optional() }).nullable(),
    },
    'autoupdate.protection': {
      summary: 'How this node would undo a failed update of packages, or why it has no room for that.',
      access: 'read',
      risk: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.object({ can: z.boolean(), text: z.string().max(500) }),
    },
    'autoupdate.update-here': {
      summary: "Begin this node's update, if its approved schedule allows it, or report on it.",
      access: 'work',
      touches: 'unprotected',
      input: z.object({ run, isUnattended: z.boolean().default(true) }),
      output: turnReport,
    },
  },
  errors,
  events: {
    UPDATE_CHECK_FAILING: 'a part of the system has stopped working since an update, whose checks have not ended',
    PACKAGE_UPDATE_FAILED: 'an update of packages failed or was undone on this node, possibly at a later boot',
    AUTOUPDATE_FAILED: 'an unattended update of packages failed on this node, and no further node was updated',
  },
} as const satisfies Contract;

/** This node's update of packages, as the `autoupdate.node` operation observes and advances it. */
export interface OwnUpdate {
  readonly progress: NodeProgress | null;
  readonly preparation: 'downloading' | 'copying' | undefined;
  advance(signal: AbortSignal): Promise<void>;
  fail(text: string): void;
}

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    autoupdate: typeof contract;
  }
  interface Provided {
    autoupdate: OwnUpdate;
  }
}
