/** `robonet voice listen` and `robonet voice switch`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { Listener } from './client/listener.ts';
import { Scanner } from './client/scanner.ts';
import { loadSurroundings, userOf } from './client/session.ts';
import { recognizeSpeech } from './client/speech-client.ts';
import { SAMPLE_RATE } from './audio/pcm.ts';
import { WORDS } from './dialogue/command-table.ts';

export async function listen(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const surroundings = await loadSurroundings(client, userOf(invocation), signal);
  const { phrasebook, settings } = surroundings;
  // Reports a missing engine now, and fills the engine's dictionary before the first request.
  await recognizeSpeech(client, new Int16Array(SAMPLE_RATE / 2), phrasebook.wakeGrammar(), settings.language, signal);
  const wake = invocation.flag('pushToTalk')
    ? 'Press any key'
    : `Say "${WORDS[settings.language].wake}" or press any key`;
  output.note(`${wake}, then speak. Ctrl-C ends.`);
  await new Listener(invocation, context, surroundings).run();
}

export async function scan(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const surroundings = await loadSurroundings(clientFor(invocation), userOf(invocation), context.signal);
  await new Scanner(invocation, context, surroundings).run();
}
