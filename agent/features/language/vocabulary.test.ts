import { describe, expect, it } from 'vitest';
import type { Orderable } from '#agent/features/actions/orderable.ts';
import type { Question } from '#agent/features/queries/declarations/question.ts';
import { meaningOf } from '#test/kit/sentences.ts';
import { Lexicon } from './lexicon.ts';
import { outlookOf } from './outlook.ts';
import { readSentence } from './read-sentence.ts';
import { graphFault } from '#agent/features/plans/type-check.ts';
import { BUILT_IN, type Verbs } from '#agent/features/plans/verbs.ts';

describe('a new verb (K-32)', () => {
  const silent: Question = {
    name: 'fan-speed',
    summary: 'how fast its fan turns',
    needs: 'a fan',
    columns: [{ name: 'turns', unit: 'count', text: 'a minute' }],
    isPrivate: false,
    tookMsMax: 700,
  };
  const noise: Question = {
    ...silent,
    name: 'noise',
    columns: [{ name: 'level', unit: 'count', text: 'decibels' }],
    speech: {
      measure: 'level',
      most: ['loudest'],
      above: ['louder than'],
      units: ['db'],
      adjectives: [{ says: ['loud'], column: 'level', is: '>=', value: 60 }],
    },
  };
  const shred: Orderable = { name: 'shred-cache', operation: 'wipe', summary: 'destroy the cache', input: null, needs: 'a cache', done: 'it is gone' };
  const input = { form: '<tune>', text: 'a tune', patterns: [/^[a-z]+$/], wordsMin: 1, wordsMax: 1 };
  const play: Orderable = { ...shred, name: 'play', operation: null, input, term: 'audio', forms: ['play|hum (the) (tune) * …'] };
  const verbs: Verbs = { questions: [...BUILT_IN.questions, silent, noise], orders: [...BUILT_IN.orders, shred, play] };
  const lexicon = new Lexicon({ names: ['attic'], skills: [] }, verbs);

  it.each([
    ['show the fan speed of attic', 'attic | fan-speed | - | table'],
    ['which nodes are loud and hot?', 'all | noise,temperature | noise.level >= 60, temperature.temperature >= 70 | table'],
    ['every night tell me if any node is louder than 40 db', 'all | noise | noise.level > 40 | table | every day at 03:00 | tell any'],
    ['reboot attic if its noise is over 80 db', 'attic | noise | noise.level > 80 | do reboot'],
    ['shred the cache on the 2 loudest nodes', 'all | noise | - | top 2 noise.level do shred-cache'],
    ['hum the tune greensleeves on attic', 'attic {audio} |  | - | do play greensleeves'],
  ])('is speakable by its declaration alone: %s', (sentence, meaning) => {
    expect([meaningOf(sentence), meaningOf(sentence, lexicon)]).toEqual(['unknown', meaning]);
  });

  it.each(['shred the cache', 'do not shred the cache on attic', 'shred the cache on the old ones', 'hum 4711 on attic'])(
    'is as strict as all others: %s',
    (sentence) => {
      expect(readSentence(sentence, lexicon).kind).not.toBe('graph');
    },
  );

  it('brings its cost and risk into the preview, and passes the type check only where it is registered', () => {
    const reading = readSentence('shred the cache on all loud nodes', lexicon);
    const graph = reading.kind === 'graph' ? reading.graph : [];
    expect(outlookOf(graph, ['attic'], verbs)).toMatchObject({ risk: 'irreversible', tookMsMax: 700 });
    expect(graphFault(graph, BUILT_IN)).toBe('there is no question "noise"');
  });
});

describe('every built-in verb is speakable (K-32)', () => {
  it.each(BUILT_IN.questions)('$name', ({ name }) => {
    expect(meaningOf(`show the ${name} of attic`)).toBe(`attic | ${name} | - | table`);
  });

  it('and every order', () => {
    const sentences = [
      'reboot attic',
      'shut down attic',
      'restart nginx on attic',
      'update the packages on attic',
      'copy the camera clips from shed to attic',
      'run the script a.sh on attic',
      'run the skill clean on attic',
      'fetch /etc/motd from attic',
      'push motd to /etc/motd on attic',
    ];
    expect(sentences.map((sentence) => / do (\S+)/.exec(meaningOf(sentence))?.[1])).toEqual(BUILT_IN.orders.map(({ name }) => name));
  });

  it.each(['./Check.sh', '../check.sh', '.check', '/srv/check'])('with the very file that was said: %s', (path) => {
    expect(meaningOf(`run the script '${path}' on attic.`)).toBe(`attic {code-execution} |  | - | do run-script ${path}`);
  });
});
