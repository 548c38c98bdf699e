/** Recognition and synthesis for a command: through the agent, or on an operator's own machine if that has the engines. */
import { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { Fault } from '#core/errors/fault.ts';
import { fromBytes, toBytes } from '../audio/pcm.ts';
import { errors } from '../common/errors.ts';
import type { Grammar } from '../common/grammar.ts';
import { VOICE_LIMITS } from '../common/limits.ts';
import type { Language } from '../common/settings.ts';
import type { Transcript } from '../common/transcript.ts';
import { hasPocketsphinx, hasProgram } from '../engines/installed.ts';
import { recognize } from '../engines/pocketsphinx.ts';
import { allowAudio } from '../engines/routing.ts';
import { type Speech, synthesize } from '../engines/synthesis.ts';

export type Heard = Transcript & { readonly node: string };

export async function recognizeSpeech(
  client: AgentClient,
  samples: Int16Array,
  grammar: Grammar,
  language: Language,
  signal: AbortSignal,
): Promise<Heard> {
  if ((await client.remote()) !== undefined) {
    if (hasPocketsphinx()) return { ...(await recognize(samples, grammar, language, signal)), node: 'this machine' };
    const { self } = await client.call('status', {}, { signal });
    if (self.access?.rights.receivesAudio !== true)
      throw new Fault(
        errors.noSpeechEngine,
        `this machine has no speech engine, and ${self.name} is not allowed to receive audio`,
        {
          next: allowAudio(self),
        },
      );
  }
  // The grammar is too large for the input's header.
  const body = Readable.from([Buffer.from(`${JSON.stringify(grammar)}\n`), toBytes(samples)]);
  return client.call('voice.recognize', { language }, { signal, body });
}

export async function synthesizeSpeech(client: AgentClient, whole: Speech, signal: AbortSignal): Promise<Int16Array> {
  const speech = { ...whole, text: whole.text.slice(0, VOICE_LIMITS.spokenCharactersMax) };
  if ((await client.remote()) !== undefined && process.platform === 'linux' && hasProgram('espeak-ng'))
    return synthesize(speech, signal);
  const chunks: Uint8Array[] = [];
  for await (const chunk of client.stream('voice.synthesize', speech, { signal })) chunks.push(chunk);
  return fromBytes(Buffer.concat(chunks));
}
