/** `robonet voice settings`, `voice phrase` and `voice audit`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable, renderPairs, renderTable } from '#core/terminal/table.ts';
import { configureVoice } from './changes.ts';
import { sentenceOf } from './client/resolve.ts';
import { loadSurroundings, userOf } from './client/session.ts';
import { errors } from './common/errors.ts';
import { VOICE_LIMITS } from './common/limits.ts';
import type { UserSettings } from './common/settings.ts';
import { COMMAND_NAMES, phrasesOf, WORDS } from './dialogue/command-table.ts';
import { MESSAGES } from './dialogue/messages.ts';
import { cleaned } from './dialogue/phrasebook.ts';

const OPTIONS = {
  language: 'language',
  pauseMs: 'pause',
  strictness: 'strictness',
  rate: 'rate',
  timeLimitMs: 'timeLimit',
  scanMs: 'scanTime',
} as const;

export async function settings(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const given = Object.entries(OPTIONS).flatMap(([name, option]) =>
    invocation.value(option) === undefined ? [] : [[name, invocation.value(option)]],
  );
  if (given.length > 0) return configure(invocation, context, Object.fromEntries(given) as Partial<UserSettings>);
  const user = userOf(invocation);
  const current = await clientFor(invocation).call('voice.settings', { user }, { signal: context.signal });
  context.output.document('voice-settings', { user, ...current });
  show(user, current, context);
  return EXIT.ok;
}

export async function addPhrase(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const [phrase = '', ...words] = invocation.arguments;
  const meaning = words.join(' ');
  const client = clientFor(invocation);
  const { settings: current, phrasebook } = await loadSurroundings(client, userOf(invocation), context.signal);
  const { yes, no, numbers, challenge } = WORDS[current.language];
  const reserved = [
    ...yes,
    ...no,
    ...numbers,
    ...challenge,
    ...COMMAND_NAMES.flatMap((name) => phrasesOf(name, current.language)).map(cleaned),
  ];
  const invalid = (why: string, next: string): Fault => new Fault(errors.invalidVoiceSetting, why, { next });
  if (cleaned(phrase) === '')
    throw invalid(`"${phrase}" has no word that can be recognised`, 'Spell the phrase as it sounds, in Latin letters.');
  if (reserved.includes(cleaned(phrase))) throw invalid(`"${phrase}" already has a meaning`, 'Choose another phrase.');
  const [request = { command: 'sentence', text: meaning }] = phrasebook.requestsIn(meaning);
  const sentence = sentenceOf(request);
  const plan =
    sentence === undefined ? undefined : await client.call('language.plan', { sentence }, { signal: context.signal });
  if (plan !== undefined && plan.kind !== 'plan')
    throw invalid(`"${meaning}" is not understood: ${plan.message}`, 'Try the meaning with `robonet do --plan` first.');
  const phrases = [...current.phrases.filter((each) => cleaned(each.phrase) !== cleaned(phrase)), { phrase, meaning }];
  if (phrases.length > VOICE_LIMITS.phrasesMax)
    throw invalid(
      `a user can have ${VOICE_LIMITS.phrasesMax} phrases`,
      'Remove one with `robonet voice phrase remove`.',
    );
  return configure(invocation, context, { phrases });
}

export async function removePhrase(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const phrase = invocation.arguments.join(' ');
  const current = await clientFor(invocation).call(
    'voice.settings',
    { user: userOf(invocation) },
    { signal: context.signal },
  );
  const phrases = current.phrases.filter((each) => cleaned(each.phrase) !== cleaned(phrase));
  if (phrases.length === current.phrases.length)
    throw new Fault(errors.invalidVoiceSetting, `there is no phrase "${phrase}"`, {
      next: '`robonet voice settings` lists them.',
    });
  return configure(invocation, context, { phrases });
}

export async function audit(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const result = await clientFor(invocation).call('voice.audit', {}, { signal });
  output.document('voice-audit', result);
  output.line(printable(MESSAGES.en.privacy(result.recognizers, result.server, VOICE_LIMITS.auditRecordsMax)));
  const rows = result.records.map(({ at, node, user, outcome, change }) =>
    [formatTimestamp(at), node, user, outcome, change].map(printable),
  );
  const columns = ['TIME', 'NODE', 'USER', 'OUTCOME', 'CHANGE'];
  if (rows.length > 0) output.line('', ...renderTable(columns, rows, output.palette.dim));
}

function configure(invocation: Invocation, context: VerbContext, changes: Partial<UserSettings>): Promise<ExitCode> {
  return runChange(configureVoice, { user: userOf(invocation), changes }, invocation, context, {
    document: 'voice-settings',
    print({ result }) {
      if (result !== undefined) show(result.user, result, context);
    },
  });
}

function show(user: string, current: UserSettings, { output }: VerbContext): void {
  const pairs = [
    ['user', user],
    ['language', current.language],
    ['pause', formatDuration(current.pauseMs)],
    ['strictness', current.strictness],
    ['rate', `${current.rate} %`],
    ['time limit', formatDuration(current.timeLimitMs)],
    ['scan time', formatDuration(current.scanMs)],
    ...current.phrases.map(({ phrase, meaning }) => ['phrase', printable(`"${phrase}" means "${meaning}"`)] as const),
  ] as const;
  output.line(...renderPairs(pairs));
}
