/** `robonet verbs`: lists the declared queries and actions of nodes. */
import { BUILT_IN, signaturesOf } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

export function listVerbs({ output }: VerbContext): undefined {
  const verbs = signaturesOf(BUILT_IN);
  output.document('verbs', { verbs });
  for (const verb of verbs)
    output.line(
      `${verb.name}: ${verb.summary}`,
      `  takes  ${verb.input ?? 'no arguments'}`,
      `  gives  ${verb.output}`,
      `  needs  ${verb.needs}`,
      `  risk   ${verb.risk}${verb.approval === null ? '' : `; the mesh approves it as ${verb.approval}`}`,
    );
  return undefined;
}
