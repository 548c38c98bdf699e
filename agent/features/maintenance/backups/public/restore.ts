/** What a client, the node that runs a restore, and that node's worker process send each other. */
import * as z from 'zod';
import { objectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { signedWrite } from './signed-writes.ts';

const name = z.string().min(1).max(200);
const time = z.number().describe('milliseconds since 1970');
const failures = z.array(z.object({ name: z.string(), error: z.string() }));

/** What to restore, and from where. Without `app` and `volume`, everything that the mesh lacks is restored. */
export const restoreRequest = z.object({
  from: z.string().min(1).max(4_096).describe("a folder of the node, or a remote target's address"),
  app: name.optional(),
  secret: name.optional().describe('only this secret of the app, if no online node can read it'),
  as: name.optional().describe('the name of a copy of the app'),
  replace: z.boolean().default(false).describe('also if the app has its data'),
  trial: z.boolean().default(false).describe('leave the recovery key and the schedules of backups to their mesh'),
  volume: name.optional().describe('only the data of SERVICE or SERVICE/VOLUME'),
  missing: z.boolean().optional().describe('only the stored files and volumes that the mesh has lost'),
  on: nodeReference.optional().describe('the node that gets new volumes and apps'),
  asOf: time.optional(),
  generation: z.int().min(1).optional(),
  bandwidth: z.number().min(0).optional(),
  acceptRisk: z.boolean().default(false),
});
export type RestoreRequest = z.infer<typeof restoreRequest>;

const operators = z
  .array(z.object({ name: z.string(), role: z.string(), key: z.string() }))
  .describe('those that it adds');

/** The input of the operation `backups.restore`. */
export const restoreOrder = z.object({
  node: z.string().describe('the identity of the node that has the plan'),
  plan: z.string().max(40),
  planDigest: z.string().length(64).optional().describe('for a remote target, which other nodes can read too'),
  request: restoreRequest,
  operators,
  writes: z.array(signedWrite).describe('what the voters approve without another signature'),
});
export type RestoreOrder = z.infer<typeof restoreOrder>;

const restoreSummary = z.object({
  at: time.nullable().describe('of the last change that it restores'),
  newer: z.object({ at: time.nullable(), where: z.string() }).nullable().describe('a later backup'),
  steps: z.array(z.string()),
  failed: failures.describe('what cannot return'),
  notes: z.array(z.string()),
  needsKey: z.boolean().describe('a step needs the secrets key'),
  operators,
  order: restoreOrder.optional().describe('until it is confirmed: the input of the operation `backups.restore`'),
});
export type RestoreSummary = z.infer<typeof restoreSummary>;

const report = z.object({
  done: z.array(objectInfo),
  unchanged: z.array(z.string()),
  failed: failures,
  volumes: z.array(z.string()),
  damaged: z.array(z.string()).describe('volumes that failed the check before their import'),
  state: z.array(z.string()),
  would: z.array(z.string()).describe('in a dry run'),
});
export type RestoreReport = z.infer<typeof report>;

export const emptyReport = (): RestoreReport => ({
  done: [],
  unchanged: [],
  failed: [],
  volumes: [],
  damaged: [],
  state: [],
  would: [],
});

export const restoreEvent = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('plan'), id: z.string(), summary: restoreSummary }),
  z.object({ kind: z.enum(['line', 'note', 'progress']), text: z.string() }),
  z.object({ kind: z.literal('sign'), request: z.string(), operator: z.string().optional() }),
  z.object({ kind: z.literal('report'), part: report.partial() }).describe('the result comes in parts'),
  z.object({ kind: z.literal('end'), error: z.record(z.string(), z.unknown()).optional() }),
]);
export type RestoreEvent = z.infer<typeof restoreEvent>;

export const restoreOperation = z.object({
  id: z.string(),
  node: z.string().describe('the identity of the node that runs it'),
  request: restoreRequest,
  startedAt: time,
  failure: z.string().nullable().describe('why it has stopped'),
});
export type RestoreOperation = z.infer<typeof restoreOperation>;

/** A restore's plan, fixed so that every attempt does what was confirmed. It does not contain the secrets key. */
export interface PinnedPlan {
  readonly summary: RestoreSummary;
  readonly writes: RestoreOrder['writes'];
  /** The number of the generation of stored files or, if the request names a `volume`, of volumes. */
  readonly generation: number;
  readonly stateTime: number | undefined;
  /** The rights that restoring each item grants, by item. */
  readonly grants: Readonly<Record<string, readonly string[]>>;
  readonly loss: 'all' | 'volumes' | undefined;
  /** The decrypted private text that the steps need, by blob. */
  readonly opened: Readonly<Record<string, string>>;
  readonly recoveryKey: string | null;
}

/** The name under which the stored files appear among a restore's applied items. */
export const STORED_FILES = 'stored files';

export interface Attempt extends PinnedPlan {
  /** The items that earlier attempts have applied. */
  readonly applied: readonly string[];
  /**
   * True if an earlier attempt has switched the app to its imported volumes. Another import would discard what the app
   * has written since.
   */
  readonly isImported: boolean;
}

/** Returns the app whose data the restore writes. Undefined for a whole restore. */
export const subjectOf = ({ app, as, volume }: RestoreRequest): string | undefined =>
  as ?? app ?? volume?.split('/')[0];

export const describeRestore = (request: RestoreRequest): string =>
  `the restore of ${scopeOf(request)} from ${request.from}`;

/** Names what a restore brings back. */
export const scopeOf = (request: RestoreRequest): string =>
  subjectOf(request) ?? (request.missing === true ? 'the missing files' : 'everything');

/**
 * Returns the lines of the plan to show. The node wrote the steps' text, so the operators that the client will sign are
 * described from the data instead.
 */
export function planLines({ steps, operators }: RestoreSummary): string[] {
  const signed = operators.map(
    ({ name, role, key }) => `restore operator ${name}, with the role ${role} for the key ${key}`,
  );
  return [...new Set([...steps, ...signed])];
}

/** Parses a stream with one JSON value per line. Ignores a last line that was cut off. */
export async function* parseLines<Value>(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Value> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const piece of bytes) {
    const lines = (rest + decoder.decode(piece, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line) as Value;
  }
}
