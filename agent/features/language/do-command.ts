/** `robonet do "a sentence"`: read, shown as a plan, carried out. */
import { select } from '#agent/platform/peers/selection.ts';
import { concludeFrom } from '#agent/features/plans/conclusion.ts';
import type { Gathered } from '#agent/features/plans/findings.ts';
import { type Graph, graphId, stepOf, stepWords } from '#agent/features/plans/graph.ts';
import { Lexicon, type Surroundings } from '#agent/features/language/lexicon.ts';
import { costWords, outlookOf } from '#agent/features/language/outlook.ts';
import type { Reading } from '#agent/features/language/reading.ts';
import { mayBeProposed, readSentence } from '#agent/features/language/read-sentence.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { askAll } from '#agent/features/queries/ask-command.ts';
import { conclusionDocument, tellConclusion } from '#agent/features/plans/print-conclusion.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { someNames } from '#agent/cli/gathered.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

export async function doSentence(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const sentence = invocation.arguments.join(' ');
  const { nodes, self } = await client.call('status', {}, { signal });
  const members = nodes.length === 0 ? [self] : nodes;
  const around = { names: members.map(({ name }) => name), skills: members.flatMap(({ capabilities }) => capabilities?.skills ?? []) };
  const lexicon = new Lexicon(around);
  const model = invocation.text('model');
  const proposal = model !== undefined && mayBeProposed(sentence, lexicon) ? await proposed(model, sentence, around, context) : undefined;
  const graph = proposal ?? graphOf(readSentence(sentence, lexicon));
  const plan = { sentence, id: graphId(graph), steps: graph };
  if (stepOf(graph, 'schedule') !== undefined)
    return (await import('#agent/features/language/do-schedule.ts')).keepSchedule({ client, ...plan }, invocation, context);
  const act = stepOf(graph, 'act');
  const { needs = [], on = [] } = stepOf(graph, 'query') ?? {};
  // Who is named in an order is meant: one that lacks what it needs is not quietly left out.
  if (act !== undefined) for (const name of on) select({ nodes, self }, { needs: needs.join(','), on: [name] });
  const meant = select({ nodes, self }, { needs: needs.join(','), on });
  const targets = meant.map(({ name }) => name);
  const outlook = outlookOf(graph, targets);
  const isNarrowed = graph.some(({ kind }) => kind === 'filter' || kind === 'rank');
  const lines = [
    `plan ${plan.id}: ${act === undefined ? 'reads only, changes nothing' : 'has machines do something'}`,
    ...graph.map((step) => `  ${stepWords(step)}`),
    `  targets     ${someNames(targets)}${isNarrowed ? ', of these those that fit' : ''}`,
    `  cost        ${costWords(outlook)}`,
    `  risk        ${outlook.risk}`,
  ].map(printable);
  if (invocation.flag('plan')) {
    output.document('sentence', { ...plan, outlook });
    output.line(...lines);
    return EXIT.ok;
  }
  output.note(...lines.map(output.notePalette.dim));
  const gathered = await gather(client, graph, signal);
  const conclusion = concludeFrom(graph, gathered);
  if (act !== undefined)
    return (await import('#agent/features/language/do-act.ts')).actBySentence(
      { client, ...plan, meant, gathered, found: conclusion.found },
      invocation,
      context,
    );
  output.document('sentence', { ...plan, ...conclusionDocument(conclusion) });
  return tellConclusion(graph, conclusion, context);
}

/** What a language model makes of a sentence that nobody understood, where that is of any help. From here on its graph is one like any other. */
async function proposed(model: string, sentence: string, around: Surroundings, { output, signal }: VerbContext): Promise<Graph | undefined> {
  const proposal = await (await import('#agent/features/language/model.ts')).askModel(model, sentence, around, signal);
  if (proposal.kind === 'none') {
    output.note(printable(`the language model is of no help: ${proposal.why}`));
    return undefined;
  }
  output.complain('this plan is the proposal of a language model: see whether it is what you mean');
  return proposal.graph;
}

function graphOf(reading: Reading): Graph {
  switch (reading.kind) {
    case 'graph':
      return reading.graph;
    case 'refused': {
      const text = `"${reading.word}" changes something (class: ${reading.risk}), and no sentence does that`;
      if (reading.question === undefined) throw new Fault('RN-TASK-008', text);
      throw new Fault('RN-TASK-008', `${text}. ${reading.question} None was chosen, and nothing was done`, {
        next: '`robonet status` lists the nodes. Name those that you mean to a command: `robonet --help` lists them, each with --dry-run.',
      });
    }
    case 'unknown':
      throw new Fault('RN-TASK-007', `"${reading.word}" has no meaning here${reading.suggestion === null ? '' : `; did you mean "${reading.suggestion}"?`}`);
    case 'unclear':
      throw new Fault('RN-TASK-007', reading.question);
  }
}

async function gather(client: AgentClient, graph: Graph, signal: AbortSignal): Promise<Gathered> {
  const query = stepOf(graph, 'query');
  const questions = stepOf(graph, 'scatter')?.questions ?? [];
  const meant = { needs: query?.needs ?? [], on: query?.on ?? [] };
  const answers = await Promise.all(questions.map(async (question) => [question, await askAll(client, question, meant, signal)] as const));
  return new Map(answers);
}
