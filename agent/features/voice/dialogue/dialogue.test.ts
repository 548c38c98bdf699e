import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { grammar, nextWords } from '../common/grammar.ts';
import { DEFAULT_SETTINGS } from '../common/settings.ts';
import { COMMAND_NAMES, COMMANDS, phrasesOf, WORDS } from './command-table.ts';
import { INITIAL_STATE, step } from './machine.ts';
import { menuFor } from './menu.ts';
import { MESSAGES } from './messages.ts';
import { Phrasebook } from './phrasebook.ts';
import { captionOf, inEnglish, speakable } from './reply.ts';
import { summarizeStatus } from './summaries.ts';

const NODES = ['pi-attic', 'pi-kitchen', 'nas', 'shed', 'sled', 'rack07', 'rack-13', 'rack-30'];
const SENTENCES = { templates: [{ template: 'restart {service} [on {node}]', changes: true }], lists: { service: ['nginx', 'home-assistant'] } };

function contextOf(settings = {}, rest = {}) {
  const all = { ...DEFAULT_SETTINGS, language: 'en', ...settings };
  return { settings: all, phrasebook: new Phrasebook(all, NODES, SENTENCES), isGuest: false, usesSwitch: false, ...rest };
}

function run(events, context = contextOf()) {
  let state = INITIAL_STATE;
  const effects = events.flatMap((event) => {
    const next = step(state, typeof event === 'string' ? heard(event) : event, context);
    state = next.state;
    return next.effects;
  });
  const said = effects.filter(({ type }) => type === 'say').map(({ reply }) => captionOf(reply, context.settings.language));
  return { state, said, done: effects.filter(({ type }) => type !== 'say') };
}

const heard = (text, confidence = 0.9) => ({ type: 'heard', text, confidence });
const change = { type: 'change', change: { readBack: ['Reboot nas.'], description: 'reboot nas', action: 'ACTION' }, challenge: ['tango', 'oscar'] };
const audit = (outcome) => ({ type: 'audit', change: 'reboot nas', outcome });

describe('transcripts', () => {
  const { phrasebook } = contextOf({ phrases: [{ phrase: 'Bedtime!', meaning: 'shut down attic' }] });

  test.each([
    ['attic temperature', [{ command: 'temperature', node: 'pi-attic' }]],
    ['Um, show me the, the disk space of Pi-Kitchen, please.', [{ command: 'disk', node: 'pi-kitchen' }]],
    ['nas', [{ command: 'health', node: 'nas' }]],
    ['reboot all nodes', [{ command: 'reboot', node: '*' }]],
    ['rack 7 reboot', [{ command: 'reboot', node: 'rack07' }]],
    ['bedtime', [{ command: 'shutdown', node: 'pi-attic' }]],
    ['restart nginx on attic', [{ command: 'sentence', text: 'restart nginx on pi-attic' }]],
    ["don't reboot nas", [{ command: 'sentence', text: "don't reboot nas" }]],
    ['Is memory on nas over 90%?', [{ command: 'sentence', text: 'Is memory on nas over 90%?' }]],
  ])('%s', (text, requests) => expect(phrasebook.requestsIn(text)).toEqual(requests));

  test.each([
    ['memory rack', ['rack07', 'rack-13', 'rack-30']],
    ['reboot sled', ['sled', 'shed']],
    ['reboot rack 30', ['rack-30', 'rack-13']],
  ])('"%s" is ambiguous', (text, nodes) => expect(phrasebook.requestsIn(text).map(({ node }) => node)).toEqual(nodes));

  test.each(['en', 'es'])('every phrase in %s means its own command', (language) => {
    const own = contextOf({ language }).phrasebook;
    for (const command of COMMAND_NAMES) for (const phrase of phrasesOf(command, language)) expect(own.requestsIn(phrase), phrase).toEqual([{ command }]);
  });

  test('any node names and phrases give a valid grammar', () => {
    const property = fc.property(fc.array(fc.string({ maxLength: 12 })), fc.string(), fc.string(), (names, phrase, text) => {
      const book = new Phrasebook({ ...contextOf().settings, phrases: [{ phrase, meaning: 'status' }] }, names, SENTENCES);
      expect(grammar.safeParse(book.wakeGrammar(true)).error).toBeUndefined();
      expect(book.requestsIn(text).length).toBeLessThanOrEqual(3);
    });
    fc.assert(property, { seed: 1, numRuns: 40 });
  });

  test('the wake phrase is found in free text too', () => {
    expect(['OK, RoboNet. Status.', 'okay robo net', 'okay then'].map((text) => phrasebook.afterWakePhrase(text))).toEqual(['Status.', '', undefined]);
  });
});

describe('a change', () => {
  test('proceeds after its challenge, also word by word and after a repeat', () => {
    const done = [audit('confirmed'), { type: 'apply', action: 'ACTION' }];
    expect(run([change, 'tango oscar'])).toMatchObject({ done, said: ['Reboot nas. To confirm, say: tango oscar.'] });
    expect(run([change, 'repeat', 'tango', 'Oscar.']).done).toEqual(done);
  });

  test.each([
    ['no', 'cancelled'],
    ['yes', 'challenge-failed'],
    ['oscar tango', 'challenge-failed'],
    ['tango oscar zulu', 'challenge-failed'],
    ['', 'challenge-failed'],
    [heard('tango oscar', 0.5), 'challenge-failed'],
    [{ type: 'timeout' }, 'timed-out'],
  ])('is cancelled by %j', (event, outcome) => {
    expect(run([change, event, 'tango oscar']).done.filter(({ type }) => type !== 'resolve')).toEqual([audit(outcome)]);
  });

  test('is refused to a guest', () => {
    expect(run([change], contextOf({}, { isGuest: true }))).toMatchObject({ done: [audit('guest-refused')], state: { pending: null } });
  });

  test('never happens below the confidence limit, whatever is heard', () => {
    const texts = [...COMMAND_NAMES.map((name) => phrasesOf(name, 'en')[0]), 'yes', 'one', 'nas', 'tango', 'oscar', 'tango oscar'];
    const faint = fc.record({ type: fc.constant('heard'), text: fc.constantFrom(...texts), confidence: fc.double({ min: 0, max: 0.51, noNaN: true }) });
    const property = fc.property(fc.array(fc.oneof(faint, fc.constant(change)), { maxLength: 8 }), (events) => {
      expect(run(events).done.filter(({ type }) => type !== 'audit')).toEqual([]);
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  });
});

describe('questions', () => {
  test('similar names get numbered choices, which stay open after unclear speech', () => {
    const { said, done } = run(['reboot shed', heard('two', 0.2), 'two']);
    expect(said[0]).toBe('Did you mean 1: reboot shed or 2: reboot sled? Say the number.');
    expect(done).toEqual([{ type: 'resolve', request: { command: 'reboot', node: 'sled' } }]);
  });

  test('strictness decides whether doubtful speech is asked about', () => {
    const saidAt = (strictness) => run([heard('memory nas', 0.5)], contextOf({ strictness })).said;
    expect(['lenient', 'normal', 'strict'].map(saidAt)).toEqual([[], ['Did you mean: memory nas? Say yes or no.'], [MESSAGES.en.notUnderstood]]);
  });

  test('a verb alone asks for its node', () => {
    expect(run(['reboot', 'kitchen'])).toMatchObject({ said: ['Which node should I reboot?'], done: [{ request: { command: 'reboot', node: 'pi-kitchen' } }] });
  });

  test('settings other than the rate are confirmed first', () => {
    expect(run(['speak spanish']).done).toEqual([]);
    expect(run(['speak spanish', 'yes', 'slower']).done.map(({ command }) => command)).toEqual(['language', 'slower']);
  });
});

describe('answers', () => {
  const node = (name, liveness = 'up') => ({ name, liveness, self: false, conditions: [] });

  test('forty nodes: the exceptions come first, and details on "more"', () => {
    const problems = [{ severity: 'warning', nodes: ['pi-attic'], text: 'pi-attic: it is at 83 °C' }];
    const nodes = [...Array.from({ length: 38 }, (_, index) => node(`n${index}`)), node('pi-attic'), node('nas', 'down')];
    const { parts, pages } = summarizeStatus({ nodes, self: nodes[0], problems, unchecked: [{ node: 'nas' }] }, MESSAGES.en);
    expect(run([{ type: 'reply', reply: { kind: 'answer', parts }, pages }, 'more', 'more']).said).toEqual([
      '38 nodes are fine, 2 are not: pi-attic and nas. Say more for details.',
      'pi-attic: it is at 83 °C. nas does not answer.',
      'There is nothing more.',
    ]);
  });

  test('names, addresses and units are spelled out', () => {
    expect(speakable({ text: 'rack07: 45.5 °C, 3 GiB (80%) at 10.0.0.7 for 2 d. `[[x]]`', language: 'en' }, NODES).trim()).toBe(
      'rack 07: 45.5 degrees, 3 gigabytes (80 percent) at 10 dot 0 dot 0 dot 7 for 2 days. x',
    );
  });

  test('English text in a Spanish answer is announced', () => {
    expect(captionOf({ kind: 'answer', parts: ['Aviso.', inEnglish('nas is hot')] }, 'es')).toBe(
      'Una parte solo está disponible en inglés. Aviso. nas is hot.',
    );
  });
});

describe('the switch menu', () => {
  const leaves = (items) => items.flatMap((item) => ('open' in item ? leaves(item.open()) : item.event));

  test('reaches every command, node, personal phrase and sentence', () => {
    const context = contextOf({ phrases: [{ phrase: 'bedtime', meaning: 'status' }] });
    const events = leaves(menuFor({ ...INITIAL_STATE, pages: [['x']] }, context, NODES));
    const requests = events.flatMap(({ request }) => request ?? []);
    // Any press stops speech, and the switch has no microphone to mute.
    expect(COMMAND_NAMES.filter((name) => !requests.some(({ command }) => command === name))).toEqual(['stop', 'mute']);
    for (const name of COMMAND_NAMES.filter((each) => COMMANDS[each].sentence !== undefined))
      expect(requests.filter(({ command }) => command === name)).toHaveLength(NODES.length + 1);
    expect(events.map(({ text }) => text)).toEqual(expect.arrayContaining(['bedtime', 'restart nginx', 'restart home assistant on pi attic']));
  });

  test('offers each challenge word among others, after cancel', () => {
    for (const word of WORDS.en.challenge) {
      const labels = menuFor(run([{ ...change, challenge: [word] }]).state, contextOf(), NODES).map(({ label }) => label);
      expect([labels[0], labels.includes(word), labels.length > 4]).toEqual(['cancel', true, true]);
    }
  });

  test('builds sentences word by word', () => {
    const sentences = { templates: ['(show | list) [all] {thing}', 'stop'], lists: { thing: ['big jobs'] } };
    expect([[], ['show'], ['show', 'big jobs']].map((chosen) => nextWords(sentences, chosen))).toEqual([['list', 'show', 'stop'], ['all', 'big jobs'], ['']]);
  });
});
