/** From what was heard to the steps that find the nodes: the same for questions and for orders. */
import type { Graph, Step } from '#agent/features/plans/graph.ts';
import type { Heard } from './hear.ts';

export function choosing({ needs, on, questions, conditions, rank }: Heard): Graph {
  const steps: Step[] = [{ kind: 'query', needs: [...needs].sort(), on: [...on].sort() }];
  if (questions.size > 0) steps.push({ kind: 'scatter', questions: [...questions] }, { kind: 'gather' });
  if (conditions.length > 0) steps.push({ kind: 'filter', conditions });
  if (rank !== null) steps.push({ kind: 'rank', ...rank });
  return steps;
}
