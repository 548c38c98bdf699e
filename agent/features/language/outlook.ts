/** Whom a plan means now, what it costs and what it risks: from what its verbs declare, without asking anybody. No part of the plan, whose number is the same everywhere. Pure. */
import { riskOf } from '#agent/features/actions/orderable.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Millis } from '#core/time/time.ts';
import { type Graph, stepOf } from '#agent/features/plans/graph.ts';
import { BUILT_IN, named } from '#agent/features/plans/verbs.ts';

export interface Outlook {
  /** Before any condition is looked at. */
  readonly targets: readonly string[];
  readonly questionCount: number;
  readonly tookMsMax: Millis;
  /** Machines that may have to do something. */
  readonly turnCountMax: number;
  readonly risk: string;
}

/** `targets`: the nodes that its query finds. */
export function outlookOf(graph: Graph, targets: readonly string[], verbs = BUILT_IN): Outlook {
  const questions = stepOf(graph, 'scatter')?.questions ?? [];
  const action = named(verbs.orders, stepOf(graph, 'act')?.action);
  return {
    targets,
    questionCount: questions.length * targets.length,
    tookMsMax: Math.max(0, ...questions.map((name) => named(verbs.questions, name)?.tookMsMax ?? 0)),
    turnCountMax: action === undefined ? 0 : Math.min(targets.length, stepOf(graph, 'rank')?.count ?? Infinity),
    risk: action === undefined ? 'none' : riskOf(action),
  };
}

/** "6 questions, which take up to 2 s; work for up to 3 machines". */
export function costWords({ questionCount, tookMsMax, turnCountMax }: Outlook): string {
  const asked = `${String(questionCount)} ${questionCount === 1 ? 'question, which takes' : 'questions, which take'} up to ${formatDuration(tookMsMax)}`;
  const done = `work for up to ${String(turnCountMax)} machine${turnCountMax === 1 ? '' : 's'}`;
  return [...(questionCount > 0 ? [asked] : []), ...(turnCountMax > 0 ? [done] : [])].join('; ');
}
