/** Sentences for clients that have no terminal, such as voice and the web console. Every inner call has the caller's role. */
import { ERRANDS } from '#agent/features/work/actions/public/errands.ts';
import { type Graph, stagesOf, stepOf, stepsOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { named } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { ApiCaller, ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import type { AskedChange } from '#agent/platform/contract/vocabulary.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { planChanges, actionCautions } from './change-plan.ts';
import type { Interpretation, SentencePlan } from './contract.ts';
import { loadNames } from './live-names.ts';
import { outlookOf, selectedBy } from './outlook.ts';
import {
  faultOf,
  interpret,
  loadMesh,
  loadVocabularies,
  type Mesh,
  messageOf,
  warningsOf,
  withLists,
} from './planner.ts';
import {
  changesSomething,
  partsOfPlan,
  planId,
  type PlanReading,
  type Reading,
  type Rejection,
  withoutTerminal,
} from './reading.ts';
import { runPlan } from './run-plan.ts';
import { isSpeakable, speechGrammar } from './speech-grammar.ts';
import { bound } from './stage.ts';
import { nameTypesOf } from './vocabularies.ts';
import { summaryOf, summaryOfParts } from './wording.ts';

export function start(platform: Platform): Service<'language'> {
  const apiOf = ({ principal, signal }: ApiContext): ApiCaller => bound(platform.as(principal).api, { signal });
  const read = async (
    sentence: string,
    context: ApiContext,
    previous?: string,
  ): Promise<{ readonly mesh: Mesh; readonly reading: Reading; readonly understood: Reading }> => {
    const mesh = await loadMesh(apiOf(context), platform.clock.now().wall);
    const reading = withoutTerminal(await interpret(sentence, mesh, platform.features, apiOf(context), previous));
    const errand =
      reading.kind === 'graph'
        ? stepsOf(reading.graph, 'act').find(({ action }) => named(ERRANDS, action) !== undefined)
        : undefined;
    const command =
      reading.kind === 'graph'
        ? partsOfPlan(reading).find(({ intent }) => intent?.command !== undefined)?.intent?.command
        : undefined;
    if (errand === undefined && command === undefined) return { mesh, reading, understood: reading };
    const message = `${errand?.action ?? 'this'} needs a terminal: use \`robonet ${command?.join(' ') ?? 'do'}\``;
    const isWhole = reading.kind === 'graph' && reading.graph.length === 1;
    const refusal = { kind: 'refused', message, choices: [], words: isWhole ? command : undefined } as const;
    return { mesh, reading: refusal, understood: reading };
  };
  return {
    api: {
      'language.plan': async ({ sentence, previous }, context) => {
        const { mesh, reading, understood } = await read(sentence, context, previous);
        const { sentences, ...asked } = await changeOf(understood, platform, apiOf(context));
        if (reading.kind !== 'graph') {
          const rejection = rejectionOf(reading);
          const message =
            sentences.length === 0 ? rejection.message : [`${rejection.message}.`, ...sentences].join(' ');
          const isOneOrder = understood.kind === 'graph' && understood.graph.length === 1;
          const page = isOneOrder ? understood.intent?.page : undefined;
          return { ...rejection, ...asked, ...(page && { page }), message };
        }
        const plan = planOf(reading, mesh);
        const warnings = (await warningsOf(reading, apiOf(context))).map((warning) => `(${warning})`);
        const cautions = await actionCautions(reading.graph, mesh.status, apiOf(context));
        return { ...plan, ...asked, summary: [plan.summary, ...sentences, ...cautions, ...warnings].join(' ') };
      },
      'language.run': async ({ sentence, confirm }, context) => {
        const { mesh, reading } = await read(sentence, context);
        if (reading.kind !== 'graph') throw faultOf(reading);
        const { id, needsConfirmation } = planOf(reading, mesh);
        if (confirm !== undefined && confirm !== id)
          throw new Fault(ERROR_CODE.commandNotConfirmed, `the plan ID is ${id}, not ${confirm}`);
        if (needsConfirmation && confirm === undefined)
          throw new Fault(ERROR_CODE.commandNotConfirmed, `plan ${id} changes something and needs confirmation`);
        return { id, ...(await runPlan({ sentence, reading, mesh, platform, context })) };
      },
      'language.grammar': async (_, context) => {
        const api = apiOf(context);
        const { frames, intents } = await loadVocabularies(platform.features);
        const { lexicon } = await loadMesh(api, platform.clock.now().wall);
        const [names, loaded] = await Promise.all([
          loadNames(nameTypesOf(frames.filter(isSpeakable)), api, lexicon),
          Promise.all(intents.map((intent) => withLists(intent, api))),
        ]);
        return speechGrammar(lexicon, { frames, names, intents: loaded });
      },
    },
  };
}

/**
 * Returns the steps and cautions of the changes that a sentence asks for. A change that would be refused gives a
 * caution instead of an error, because `language.plan` fails only if it cannot read the sentence.
 */
async function changeOf(
  reading: Reading,
  { features }: Platform,
  api: ApiCaller,
): Promise<{ readonly sentences: readonly string[]; readonly change?: AskedChange }> {
  if (reading.kind !== 'graph') return { sentences: [] };
  const { steps, cautions } = await planChanges(reading, features, api);
  const change = reading.graph.length === 1 ? reading.intent?.change : undefined;
  return { sentences: [...steps, ...cautions], ...(change && { change }) };
}

function planOf(reading: PlanReading, { status, lexicon }: Mesh): SentencePlan {
  const { graph } = reading;
  const namesOf = (stage: Graph): readonly string[] => selectedBy(stage, status).map(({ name }) => name);
  const names = stagesOf(graph).map(namesOf);
  const phrases = partsOfPlan(reading).map(
    (part) => part.intent?.phrase ?? summaryOf(part.graph, stagesOf(part.graph).map(namesOf), lexicon.verbs),
  );
  const { targets, risk } = outlookOf(graph, names, lexicon.verbs);
  return {
    kind: 'plan',
    id: planId(reading),
    steps: graph,
    ...(reading.sentence !== undefined && { sentence: reading.sentence }),
    ...(reading.ignored !== undefined && { ignored: reading.ignored }),
    summary: stepOf(graph, 'call') === undefined ? phrases.join() : summaryOfParts(graph, phrases),
    targets,
    risk: risk === 'none' && stepOf(graph, 'call') !== undefined && changesSomething(reading) ? 'change' : risk,
    needsConfirmation: changesSomething(reading) || (stepOf(graph, 'schedule') ?? stepOf(graph, 'wait')) !== undefined,
  };
}

function rejectionOf(rejection: Rejection): Exclude<Interpretation, SentencePlan> {
  const { kind, choices, isNotAnOrder, words: command } = rejection;
  const message = messageOf(rejection);
  if (choices.length > 0) return { kind: 'choices', message, choices };
  const reason =
    kind === 'refused'
      ? isNotAnOrder === true
        ? 'not-an-order'
        : 'unsupported'
      : kind === 'unknown'
        ? 'unknown-word'
        : 'incomplete';
  return { kind: 'refusal', reason, message, ...(command && { command }) };
}
