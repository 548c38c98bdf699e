/** The operations in which a node writes a backup. */
import * as z from 'zod';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import { DAY } from '#core/time/time.ts';
import { parseAddress } from '../storage/address.ts';
import { include } from '../model/contents.ts';

/**
 * How long a backup may go without progress before it counts as stuck. Scanning a large volume for changes sends no
 * event, and a late backup is reported separately.
 */
const PATIENCE_MS = DAY;

export const drillResult = z.object({ name: z.string(), ok: z.boolean(), text: z.string() });
export type DrillResult = z.infer<typeof drillResult>;

export const scheduledRunInput = z.object({
  node: z.string(),
  path: z.string().max(200),
  schedule: z.string().max(200).describe("the signature of the schedule's author"),
  isDue: z.boolean().describe('it is the run of an interval'),
  drill: z.boolean(),
});
export type ScheduledRunInput = z.infer<typeof scheduledRunInput>;

export const scheduledRunResult = z.object({
  omitted: z.array(z.string()),
  lacksData: z.boolean().describe('secrets, a part of an app, or its images'),
  drills: z.array(drillResult).optional(),
  unrecorded: z.string().optional().describe('why the mesh has not recorded the run yet'),
});
export type ScheduledRunResult = z.infer<typeof scheduledRunResult>;

/**
 * The operation for one run of a schedule, with the rights of the approved schedule. It is local, because a mesh
 * without a quorum needs its backups most.
 */
export const scheduledRun: OperationKind<ScheduledRunInput> = {
  name: 'backups.scheduled-run',
  input: scheduledRunInput,
  needsAdmin: true,
  isLocal: true,
  reportsItself: true,
  endsOnFailure: true,
  patienceMs: PATIENCE_MS,
  title: ({ path }) => `backing up to ${path}`,
  locks: ({ path }) => [`schedule ${path}`],
  runsOn: ({ node }) => node,
  permits: () => false,
};

const singleRunInput = z.object({
  node: z.string(),
  target: z.string().refine((text) => parseAddress(text)?.text === text, { error: 'expected a remote address' }),
  credentials: envelope.describe('sealed to the node, under the name of the target'),
  keep: z.int().min(1).optional(),
  verifiesAll: z.boolean(),
  allowsShrink: z.boolean(),
  include: include.optional(),
  excludes: z.array(z.string()).readonly().optional(),
  bytesPerSecond: z.number().min(0).optional(),
});
export type SingleRunInput = z.infer<typeof singleRunInput>;

/** One part of the JSON text of a run's report, which is sent in several events. */
export const reportPart = z.object({ index: z.int(), count: z.int(), text: z.string() });

const READS = new Set(
  `backups.blob backups.blob-here backups.buckets backups.key backups.restic backups.restic-here backups.state
  backups.contents backups.measure-here backups.watch backups.watch-here objects.attributes objects.get objects.key
  volumes.checkpoint volumes.export volumes.fingerprint volumes.fingerprint-here volumes.pack volumes.snapshot`.split(
    /\s+/,
  ),
);

/** The operation for a single run to a remote target, with settings or credentials of its own. */
export const singleRun: OperationKind<SingleRunInput> = {
  name: 'backups.single-run',
  input: singleRunInput,
  needsAdmin: true,
  endsOnFailure: true,
  patienceMs: PATIENCE_MS,
  title: ({ target }) => `backing up to ${target}`,
  locks: ({ target }) => [`backup ${target}`],
  runsOn: ({ node }) => node,
  permits: ({ target }, { method, input }) =>
    READS.has(method) || (['backups.lock', 'backups.record'].includes(method) && input['path'] === target),
};
