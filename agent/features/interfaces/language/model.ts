/** Asks language models for the plan of a sentence that the grammar cannot parse. Their plans are type-checked, previewed and confirmed like any other. */
import * as z from 'zod';
import type { StrikerView } from '#agent/features/work/forge/contract.ts';
import { isRemote, serves } from '#agent/features/work/forge/public/models.ts';
import { streamChat } from '#agent/features/work/forge/public/server-client.ts';
import { checkedGraph } from '#agent/features/work/workflows/public/plans/graph-schema.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { Surroundings } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { briefingOf, type Proposal, proposalOf } from './proposal.ts';

interface Asked {
  readonly sentence: string;
  readonly around: Surroundings;
  readonly api: ApiCaller;
  /** A server to use instead of the mesh's model servers, such as `http://localhost:11434/v1#NAME`. */
  readonly url: string | undefined;
}

type Request = ReturnType<typeof requestOf>;

/**
 * Asks language models for a plan, smallest model first, until a plan passes the type check. Returns undefined if none
 * does.
 */
export async function propose(
  asked: Asked,
  { output, signal }: VerbContext,
): Promise<Extract<Proposal, { kind: 'graph' }> | undefined> {
  const { sentence, api, url } = asked;
  const request = requestOf(asked);
  const sources =
    url === undefined
      ? modelsBySize((await api.call('forge.list', {})).strikers).map((model) => ({
          name: model,
          ask: () => askStriker(api, { ...request, model }),
        }))
      : [{ name: url, ask: () => askServer(url, request, signal) }];
  for (const { name, ask } of sources) {
    output.note(printable(`The grammar does not know this sentence; asking ${name}.`));
    const proposal = await ask().then(
      (text) => proposalOf(text, sentence),
      (error: unknown): Proposal => ({ kind: 'none', why: messageOf(error) }),
    );
    signal.throwIfAborted();
    if (proposal.kind === 'graph') {
      output.complain(printable(`The language model ${name} proposed this plan. Check that it is what you mean.`));
      return proposal;
    }
    output.note(printable(`${name} did not help: ${proposal.why}`));
  }
  return undefined;
}

/**
 * Returns the IDs of the chat models to try, by size: the few smallest, then the largest. A model of unknown size
 * counts as large.
 */
function modelsBySize(strikers: readonly StrikerView[]): readonly string[] {
  const models = strikers
    .flatMap((striker) => (striker.state === 'ready' ? striker.models : []))
    .filter((model) => serves(model, 'chat') && (model.isDefault === true || !isRemote(model)));
  const ids = [
    ...new Set(
      models
        .toSorted((a, b) => (a.parameters ?? Number.MAX_VALUE) - (b.parameters ?? Number.MAX_VALUE))
        .map(({ id }) => id),
    ),
  ];
  return ids.filter((_, at) => at < LIMITS.modelsAskedMax - 1 || at === ids.length - 1);
}

function requestOf({ sentence, around }: Asked): {
  readonly messages: readonly { role: string; content: string }[];
  readonly [field: string]: unknown;
} {
  // Bounds and patterns make the grammar too large for llama.cpp. The type check enforces them.
  const schema = z.toJSONSchema(checkedGraph, {
    override: ({ jsonSchema }) =>
      ['maxLength', 'maxItems', 'pattern', 'minimum', 'maximum', 'propertyNames'].forEach(
        (key) => delete jsonSchema[key],
      ),
  });
  return {
    temperature: 0,
    max_tokens: LIMITS.modelTokensMax,
    response_format: { type: 'json_schema', json_schema: { name: 'plan', schema } },
    messages: [
      { role: 'system', content: briefingOf(around) },
      { role: 'user', content: sentence },
    ],
  };
}

async function askStriker(api: ApiCaller, request: Request): Promise<string> {
  for await (const event of api.stream('forge.chat', { request, maxMs: LIMITS.modelMsMax }))
    if (event.kind === 'done') return event.answer.text;
  return '';
}

async function askServer(url: string, request: Request, signal: AbortSignal): Promise<string> {
  const { hash, origin, pathname } = new URL(url);
  const body = { ...request, model: decodeURIComponent(hash.slice(1)) || 'default' };
  let text = '';
  for await (const part of streamChat(
    { url: origin + pathname.replace(/\/$/, '') },
    body,
    AbortSignal.any([signal, AbortSignal.timeout(LIMITS.modelMsMax)]),
  )) {
    if (part.kind === 'text' && !part.isReasoning) text += part.text;
    if (text.length > LIMITS.modelBytesMax) throw new Error('its answer is too long');
  }
  return text;
}
