/** The report in which a draining node lists for the other members the work and data that only it holds. */
import * as z from 'zod';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { holdingSchema } from '#agent/platform/workloads/holdings.ts';
import type { DrainStage } from '#mesh/node/state/views.ts';
import { storedWords } from './public/drained.ts';
import { DRAIN_LIMITS as LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import { programOf } from '#agent/features/work/tasks/public/program.ts';

const heldTask = z.strictObject({
  id: z.string().regex(/^[0-9a-f]{16}$/),
  command: z.string().max(LIMITS.commandCharactersMax),
  /** The name of the submitting node. */
  by: z.string().max(64),
});

/** The node's vote: none, one of several, or the mesh's only one. */
const VOTES = ['none', 'held', 'only'] as const;

export const accountSchema = z.object({
  since: z.int().min(0),
  vote: z.enum(VOTES),
  running: z.array(heldTask).max(LIMITS.namedMax).readonly(),
  results: z.array(heldTask).max(LIMITS.namedMax).readonly(),
  /** The number of further tasks that the lists omit. */
  more: z.int().min(0),
  /** What the object store still needs the node for; absent if nothing. */
  stored: z.strictObject({ bytes: z.int().min(0), hasRecords: z.boolean(), hasKey: z.boolean() }).optional(),
  /** The node's workloads other than tasks, and the data that stays on it; absent if there are none. */
  held: z.array(holdingSchema).max(LIMITS.namedMax).readonly().optional(),
});

export type DrainAccount = z.infer<typeof accountSchema>;
/** A task that runs on the node, or whose result exists only there. */
export type HeldTask = z.infer<typeof heldTask>;

export interface Holdings {
  readonly since: number;
  readonly vote: DrainAccount['vote'];
  readonly running: readonly TaskView[];
  readonly results: readonly TaskView[];
  readonly stored?: DrainAccount['stored'];
  readonly holdings?: readonly Holding[];
}

export function accountOf({ since, vote, running, results, stored, holdings = [] }: Holdings): DrainAccount {
  const named = (tasks: readonly TaskView[]): HeldTask[] =>
    tasks.slice(0, LIMITS.namedMax).map(({ id, command, by }) => ({
      id,
      command: programOf(command).slice(0, LIMITS.commandCharactersMax),
      by: by.name,
    }));
  const more = [running, results].reduce((sum, { length }) => sum + Math.max(0, length - LIMITS.namedMax), 0);
  // Holdings that block the drain come first, so that the limit never hides them. `running` already names the tasks.
  const others = holdings.filter(({ kind }) => kind !== 'task').sort((a, b) => Number(b.blocks) - Number(a.blocks));
  const held = others.slice(0, LIMITS.namedMax).map(({ folder, next, ...rest }) => ({
    ...rest,
    ...(folder !== undefined && { folder }),
    ...(next !== undefined && { next }),
  }));
  return {
    since,
    vote,
    running: named(running),
    results: named(results),
    more,
    ...(storedWords(stored).length > 0 && { stored }),
    ...(held.length > 0 && { held }),
  };
}

/**
 * Returns the stage of a drain, which names what must be handed over next. The vote goes last, because the mesh can use
 * it until then. `done` means safe to unplug.
 */
export function stageOf({ vote, running, results, stored, held = [] }: DrainAccount): DrainStage {
  if (running.length + results.length > 0 || stored !== undefined || held.some(({ blocks }) => blocks)) return 'tasks';
  return vote === 'none' ? 'done' : 'vote';
}

/** Summarises in one line the work and data that keep a draining node from being safe to unplug. */
export function heldWords({ running, results, more, stored, held = [] }: DrainAccount): string {
  const list = (tasks: readonly HeldTask[]): string =>
    tasks.map(({ id, command, by }) => `${id} (${command}, submitted on ${by})`).join(', ');
  return [
    running.length === 0 ? '' : `unfinished: ${list(running)}`,
    results.length === 0 ? '' : `results with no other copy: ${list(results)}`,
    more === 0 ? '' : `${String(more)} more`,
    ...storedWords(stored),
    ...held.filter(({ blocks }) => blocks).map(({ text }) => text),
  ]
    .filter((text) => text !== '')
    .join('; ');
}
