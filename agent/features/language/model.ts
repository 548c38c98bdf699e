/** A language model nearby is asked for the graph of a sentence that the grammar does not know (ADR 0043). Whatever else it answers, or does not, changes nothing. */
import * as z from 'zod';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Surroundings } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { briefingOf, type Proposal, proposalOf } from './proposal.ts';

const PATH = '/chat/completions';
const answered = z.object({ choices: z.array(z.object({ message: z.object({ content: z.string() }) })).min(1) });

/** `endpoint`: `http://localhost:11434/v1#NAME`, compatible with OpenAI's. */
export async function askModel(endpoint: string, sentence: string, around: Surroundings, signal: AbortSignal): Promise<Proposal> {
  try {
    const { hash, origin, pathname } = new URL(endpoint);
    const request = {
      model: decodeURIComponent(hash.slice(1)) || 'default',
      temperature: 0,
      max_tokens: LIMITS.modelTokensMax,
      messages: [
        { role: 'system', content: briefingOf(around) },
        { role: 'user', content: sentence },
      ],
    };
    const response = await fetch(`${origin}${pathname.replace(/\/$/, '')}${PATH}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(request),
      // Where it is sent was said by a person, and by nobody else.
      redirect: 'error',
      signal: AbortSignal.any([signal, AbortSignal.timeout(LIMITS.modelMsMax)]),
    });
    if (!response.ok) throw new Error(`it answers with ${String(response.status)}`);
    const read = answered.safeParse(JSON.parse(await textOf(response)));
    return proposalOf(read.data?.choices[0]?.message.content ?? '', sentence);
  } catch (error) {
    signal.throwIfAborted();
    return { kind: 'none', why: messageOf(error) };
  }
}

async function textOf({ body }: Response): Promise<string> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of body ?? []) {
    length += (part as Uint8Array).length;
    if (length > LIMITS.modelBytesMax) throw new Error('its answer has no end');
    parts.push(part as Uint8Array);
  }
  return Buffer.concat(parts).toString('utf8');
}
