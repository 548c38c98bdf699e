/** `robonet voice ask`: the dialogue with WAV files for microphone and speaker. */
import { createReadStream } from 'node:fs';
import { access, constants, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { utterancesOf } from './audio/endpointer.ts';
import { concatenate, durationMs } from './audio/pcm.ts';
import { decodeWav, encodeWav } from './audio/wav.ts';
import { forgetDialogue, loadDialogue, saveDialogue } from './client/saved-dialogue.ts';
import { loadSurroundings, Session, userOf } from './client/session.ts';
import { errors } from './common/errors.ts';
import { VOICE_LIMITS } from './common/limits.ts';
import type { Reply, ReplyKind } from './dialogue/reply.ts';

const EXITS: Partial<Record<ReplyKind, ExitCode>> = { 'not-understood': EXIT.badInput, refusal: EXIT.notPermitted };

export async function ask(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { signal, env, output } = context;
  const input = invocation.argument(0) ?? '';
  const out = invocation.text('out');
  const isDryRun = invocation.flag('dryRun');
  const samples = await readAudio(input, signal);
  if (out !== undefined)
    await access(dirname(out), constants.W_OK).catch((error: unknown) => Promise.reject(unwritable(out, error)));
  const client = clientFor(invocation);
  const surroundings = await loadSurroundings(client, userOf(invocation), signal);
  const utterances = utterancesOf(samples, surroundings.settings.pauseMs);
  if (utterances.length === 0)
    throw new Fault(
      errors.noSpeechFound,
      `${input} holds no speech in its ${(durationMs(samples) / 1_000).toFixed(1)} seconds`,
    );

  const replies: Reply[] = [];
  const session = new Session(invocation, context, surroundings, { say: (reply) => void replies.push(reply) });
  const name = `${invocation.flag('guest') ? 'guest-' : ''}${userOf(invocation)}`;
  const agent = (await client.remote())?.meshId ?? client.path;
  const saved = loadDialogue(env, name);
  if (!isDryRun) forgetDialogue(env, name);
  if (saved?.agent === agent) {
    session.state = saved.state;
    if (systemClock.wall() > saved.expiresAt) await session.dispatch({ type: 'timeout' });
  }
  for (const utterance of utterances) if (session.fault === undefined) await session.hear(utterance);

  const audio = concatenate(out === undefined ? [] : await Promise.all(replies.map((reply) => session.audioOf(reply))));
  try {
    if (!isDryRun)
      saveDialogue(env, name, {
        agent,
        state: session.state,
        expiresAt: systemClock.wall() + durationMs(audio) + surroundings.settings.timeLimitMs,
      });
  } catch (error) {
    output.note(`The next file cannot continue this dialogue: ${messageOf(error)}`);
  }
  if (out !== undefined && !isDryRun)
    await writeFile(out, encodeWav(audio)).catch((error: unknown) => Promise.reject(unwritable(out, error)));
  if (session.fault !== undefined) throw session.fault;
  return EXITS[replies.at(-1)?.kind ?? 'answer'] ?? EXIT.ok;
}

async function readAudio(path: string, signal: AbortSignal): Promise<Int16Array> {
  const unusable = (why: string): Fault => new Fault(errors.audioFileUnusable, `${path} cannot be used: ${why}`);
  let bytes: Buffer;
  try {
    bytes = Buffer.concat(
      (await createReadStream(path, { signal, end: VOICE_LIMITS.fileBytesMax }).toArray()) as Buffer[],
    );
  } catch (error) {
    signal.throwIfAborted();
    throw new Fault(errors.audioFileUnusable, `${path} cannot be read: ${messageOf(error)}`, {
      next: 'Check the path and its permissions.',
    });
  }
  if (bytes.length > VOICE_LIMITS.fileBytesMax)
    throw unusable(`it is larger than ${VOICE_LIMITS.fileBytesMax / 2 ** 20} MiB`);
  const audio = decodeWav(bytes);
  if (audio.kind === 'problem') throw unusable(audio.problem);
  return audio.value;
}

function unwritable(path: string, error: unknown): Fault {
  return new Fault(ERROR_CODE.invalidCommandLine, `${path} cannot be written: ${messageOf(error)}`, {
    next: 'Give --out a file in a folder that you may write to.',
  });
}
