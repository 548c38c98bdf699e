import { agentSilent } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type OptionSpec, type VerbSpec } from '#core/node/command-line/verb.ts';
import { formatDuration, parseDuration } from '#core/terminal/duration.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { RANGES } from './common/ranges.ts';

function durationOption(
  flag: string,
  text: string,
  [min, max]: readonly [number, number],
  standard: string,
): OptionSpec {
  const range = `${formatDuration(min)} to ${formatDuration(max)}`;
  const parse = (typed: string): Parsed<number> => {
    const duration = parseDuration(typed);
    return duration.kind === 'value' && (duration.value < min || duration.value > max)
      ? problem(`'${typed}' is outside ${range}`)
      : duration;
  };
  return { flags: `${flag} <duration>`, text: `${text} (${range}; at first ${standard})`, parse };
}

function parseRate(typed: string): Parsed<number> {
  const [min, max] = RANGES.rate;
  const rate = Number(/^(\d+) ?%?$/.exec(typed)?.[1]);
  return rate >= min && rate <= max ? parsed(rate) : problem(`'${typed}' is not a percentage from ${min} to ${max}`);
}

const user: OptionSpec = { flags: '--user <name>', text: 'whose settings to use (default: your login name)' };
const guest: OptionSpec = { flags: '--guest', text: 'allow questions but no changes, for a shared room' };
const microphone: OptionSpec = {
  flags: '--microphone <device>',
  text: 'an ALSA device from `arecord -L`, such as plughw:1',
};
const speaker: OptionSpec = { flags: '--speaker <device>', text: 'an ALSA device from `aplay -L`' };
const button: OptionSpec = {
  flags: '--button <path>',
  text: 'also take presses from this input device, such as /dev/input/event0',
};
const unavailable = [EXIT.unavailable, 'no engine, no audio device, or the agent is not running'] as const;

const voiceCommand: VerbSpec = {
  name: 'voice',
  summary: 'control the mesh by speech, or with a single button',
  description:
    'Works offline. Every change is read back, must be confirmed with two random words, and still needs its quorum.',
  examples: [
    ['sudo robonet voice setup', 'install and check the speech engines'],
    ['robonet voice listen', 'then say "okay robo net, status"'],
    ['robonet voice switch', 'one key or button instead of speech'],
  ],
  verbs: [
    {
      name: 'setup',
      summary: 'install and check the speech engines, and offer them to the mesh',
      description:
        'Installs pocketsphinx, espeak-ng, flite and alsa-utils with apt if they are missing. Installing needs root.',
      options: [
        { flags: '--microphone-only', text: 'install no engines; use those of another node' },
        microphone,
        speaker,
        dryRunOption,
      ],
      examples: [['sudo robonet voice setup --microphone-only', 'on a small board']],
      exits: [[EXIT.unavailable, 'installing or a check failed']],
      run: async (invocation, context) => (await import('./setup-command.ts')).setup(invocation, context),
    },
    {
      name: 'listen',
      summary: 'listen at the microphone, and speak answers and alerts',
      description:
        'Say "okay robo net" or press any key, then speak. A second press ends your turn without the pause. "Mute" closes the microphone until a key is pressed.',
      options: [
        user,
        guest,
        { flags: '--push-to-talk', text: 'keep the microphone closed until a key is pressed' },
        microphone,
        speaker,
        button,
      ],
      examples: [
        ['robonet voice listen --microphone plughw:1', 'with a USB microphone'],
        ['robonet voice listen --guest', 'questions and alerts only'],
      ],
      exits: [unavailable],
      endsOnSignal: true,
      run: async (invocation, context) => (await import('./live-command.ts')).listen(invocation, context),
    },
    {
      name: 'ask',
      summary: 'take speech from a WAV file, and print the transcript and the answer',
      description: 'If the answer is a question or a challenge, reply with another `voice ask` within your time limit.',
      arguments: [{ form: '<file>', text: 'a WAV file of any common rate, depth and channel count' }],
      options: [
        { flags: '--out <file>', text: 'write the spoken answer to this WAV file' },
        user,
        guest,
        { ...dryRunOption, text: 'answer, but change and write nothing' },
      ],
      examples: [['robonet voice ask question.wav --out answer.wav', 'the same path as `voice listen`']],
      exits: [
        [EXIT.badInput, 'the file is unusable or silent, or the speech was not understood'],
        [EXIT.notPermitted, 'cancelled or refused'],
        unavailable,
      ],
      run: async (invocation, context) => (await import('./ask-command.ts')).ask(invocation, context),
    },
    {
      name: 'switch',
      summary: 'reach every voice function with one key or button',
      description:
        'Menu items are shown and spoken one after another. Any key selects the current one. It needs no microphone and no engine.',
      options: [user, guest, { flags: '--silent', text: 'captions only' }, speaker, button],
      examples: [['robonet voice switch --button /dev/input/event0', 'with a USB switch or a GPIO button']],
      exits: [agentSilent],
      endsOnSignal: true,
      run: async (invocation, context) => (await import('./live-command.ts')).scan(invocation, context),
    },
    {
      name: 'settings',
      summary: "show or change a user's settings, on every node",
      options: [
        user,
        durationOption('--pause', 'the silence that ends a turn', RANGES.pauseMs, '2s'),
        {
          flags: '--strictness <level>',
          text: 'how clear speech must be (at first normal)',
          choices: ['lenient', 'normal', 'strict'],
        },
        { flags: '--rate <percent>', text: 'the speed of answers (50 to 200; at first 100)', parse: parseRate },
        durationOption('--time-limit', 'the time to begin an answer', RANGES.timeLimitMs, '30s'),
        durationOption('--scan-time', 'how long the switch offers each item', RANGES.scanMs, '2s'),
        { flags: '--language <code>', text: "English or Spanish (at first the mesh's)", choices: ['en', 'es'] },
        dryRunOption,
      ],
      examples: [['robonet voice settings --pause 4s --strictness lenient --rate 80', 'for slow speech']],
      exits: [agentSilent],
      run: async (invocation, context) => (await import('./settings-command.ts')).settings(invocation, context),
    },
    {
      name: 'phrase',
      summary: 'define short phrases of your own for voice commands',
      examples: [['robonet voice phrase add bedtime "shut down attic"', 'it is still read back and confirmed']],
      verbs: [
        {
          name: 'add',
          summary: 'add or replace a phrase',
          arguments: [
            { form: '<phrase>', text: 'words or a sound that are easy for you, spelled as they sound' },
            { form: '<meaning...>', text: 'a voice command, or any sentence of `robonet do`' },
          ],
          options: [user, dryRunOption],
          examples: [['robonet voice phrase add "too warm" "which nodes are hot"', 'a short way to ask']],
          exits: [[EXIT.badInput, 'the phrase is taken, or the meaning is not understood'], agentSilent],
          run: async (invocation, context) => (await import('./settings-command.ts')).addPhrase(invocation, context),
        },
        {
          name: 'remove',
          summary: 'remove a phrase',
          arguments: [{ form: '<phrase...>', text: 'as `robonet voice settings` lists it' }],
          options: [user, dryRunOption],
          examples: [['robonet voice phrase remove bedtime', 'for your own user']],
          exits: [[EXIT.badInput, 'there is no such phrase'], agentSilent],
          run: async (invocation, context) => (await import('./settings-command.ts')).removePhrase(invocation, context),
        },
      ],
    },
    {
      name: 'audit',
      summary: 'show what is kept, where audio goes, and the changes attempted by voice or switch',
      examples: [['robonet voice audit', 'includes refused and failed attempts']],
      exits: [agentSilent],
      run: async (invocation, context) => (await import('./settings-command.ts')).audit(invocation, context),
    },
  ],
};

export const commands: readonly CommandGroup[] = [{ topic: 'Run work', commands: [voiceCommand] }];
