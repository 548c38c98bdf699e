/** `robonet voice setup`: installs the speech programs, checks them, and offers them to the mesh. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { localClient } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { APT_FUNCTIONS } from '#core/node/shell/scripts.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { play, record } from './audio/alsa.ts';
import { tone } from './audio/tones.ts';
import { errors } from './common/errors.ts';
import { plainWords } from './common/grammar.ts';
import { recognizeSpeech, synthesizeSpeech } from './client/speech-client.ts';
import { hasModel, hasProgram } from './engines/installed.ts';
import { recognize } from './engines/pocketsphinx.ts';
import { synthesize } from './engines/synthesis.ts';
import type { AgentClient } from '#agent/api/client.ts';

const SAMPLE = { text: 'show the temperature', language: 'en', rate: 100 } as const;
const GRAMMAR = { templates: ['show the (memory | temperature | disk space)'], lists: {} };
const DEVICE_MS_MAX = 5_000;

interface Check {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

export function setup(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = localClient(invocation);
  const hasEngines = !invocation.flag('microphoneOnly');
  const engines = {
    pocketsphinx: hasProgram('pocketsphinx_batch'),
    'pocketsphinx-en-us': hasModel(),
    'espeak-ng': hasProgram('espeak-ng'),
    flite: hasProgram('flite'),
  };
  const missing = Object.entries({ 'alsa-utils': hasProgram('arecord'), ...(hasEngines ? engines : {}) }).flatMap(
    ([name, isThere]) => (isThere ? [] : name),
  );
  const steps = [
    ...(missing.length > 0 ? [`install ${missing.join(', ')}`] : []),
    'check this machine',
    ...(hasEngines ? ['offer its engines to the mesh'] : []),
  ];
  const run = (): Promise<ExitCode> => installAndCheck(client, missing, invocation, context);
  return runLocalChange({ plan: { steps }, run }, invocation, context);
}

async function installAndCheck(
  client: AgentClient,
  missing: readonly string[],
  invocation: Invocation,
  context: VerbContext,
): Promise<ExitCode> {
  const { output, signal } = context;
  const hasEngines = !invocation.flag('microphoneOnly');
  if (missing.length > 0) await install(missing, context);

  const speech = await check('speech', () => checkSpeech(client, hasEngines, signal));
  const microphone = await check('microphone', () =>
    checkMicrophone(invocation.text('microphone') ?? 'default', signal),
  );
  const speaker = await check('speaker', async () => {
    await play(
      invocation.text('speaker') ?? 'default',
      tone('notice'),
      AbortSignal.any([signal, AbortSignal.timeout(DEVICE_MS_MAX)]),
    );
    return 'played a tone';
  });
  const checks = [speech, microphone, speaker];
  output.document('voice-setup', { installed: missing, checks });
  const rows = checks.map(({ name, ok, detail }) => [name, ok ? 'ok' : 'not ready', printable(detail)]);
  output.table(['CHECK', 'RESULT', ''], rows);
  if (checks.every(({ ok }) => ok)) output.note('Start with `robonet voice listen`.');
  // A machine with engines needs no sound card to serve the others.
  return (hasEngines ? speech.ok : checks.every(({ ok }) => ok)) ? EXIT.ok : EXIT.unavailable;
}

async function install(packages: readonly string[], { output, signal }: VerbContext): Promise<void> {
  const failure = (why: string, next: string): Fault =>
    new Fault(errors.noSpeechEngine, `${packages.join(', ')} must be installed, and ${why}`, { next });
  if (!hasProgram('apt-get'))
    throw failure('this system has no apt', 'Install them with your package manager, or attach a Wyoming server.');
  if (process.getuid?.() !== 0) throw failure('that needs root', 'Run this command again with sudo.');
  output.note(`Installing ${packages.join(', ')}...`);
  const script = `${APT_FUNCTIONS}in_turn install_packages --no-install-recommends "$@"`;
  const child = spawn('/bin/sh', ['-euc', script, 'sh', ...packages], { stdio: ['ignore', 'pipe', 'pipe'] });
  let log = '';
  child.stdout.on('data', (chunk: Buffer) => output.noteRaw(chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => {
    log += chunk.toString();
  });
  const [code] = (await once(child, 'close', { signal })) as [number | null];
  if (code !== 0)
    throw failure(
      `apt failed: ${log.trim().split('\n').at(-1)}`,
      'Check the connection to the package mirror, then run this again.',
    );
}

async function checkSpeech(client: AgentClient, hasEngines: boolean, signal: AbortSignal): Promise<string> {
  const hasAgent = await (hasEngines ? client.call('voice.offer', {}, { signal }) : Promise.resolve()).then(
    () => true,
    (error: unknown) => (isFault(error, ERROR_CODE.agentNotRunning) ? false : Promise.reject(error)),
  );
  const heard = hasAgent
    ? await recognizeSpeech(client, await synthesizeSpeech(client, SAMPLE, signal), GRAMMAR, 'en', signal)
    : {
        ...(await recognize(await synthesize(SAMPLE, signal), GRAMMAR, 'en', signal)),
        node: 'this machine, which runs no agent',
      };
  if (plainWords(heard.text) !== SAMPLE.text)
    throw new Fault(errors.speechEngineFailed, `"${SAMPLE.text}" was recognised as "${heard.text}"`);
  return `a spoken sentence was recognised on ${heard.node}`;
}

async function checkMicrophone(device: string, signal: AbortSignal): Promise<string> {
  const heard = new AbortController();
  await record(
    device,
    () => heard.abort(),
    AbortSignal.any([signal, heard.signal, AbortSignal.timeout(DEVICE_MS_MAX)]),
  );
  if (!heard.signal.aborted) throw new Fault(errors.audioDeviceUnusable, `the microphone "${device}" sends no audio`);
  return 'it records';
}

async function check(name: string, run: () => Promise<string>): Promise<Check> {
  try {
    return { name, ok: true, detail: await run() };
  } catch (error) {
    if (!isFault(error)) throw error;
    return { name, ok: false, detail: `${error.message}. ${error.next}` };
  }
}
