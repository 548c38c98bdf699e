import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { CLAIMS } from './claims.ts';
import { DEEDS } from './deeds.ts';
import { play, type Played } from './play.ts';
import { blanksOf } from './sentence.ts';
import { Stage } from './stage.ts';

const FOLDER = new URL('../stories/', import.meta.url);
const stories = readdirSync(FOLDER).map((name) => ({
  name,
  file: `test/sim/stories/${name}`,
  text: readFileSync(new URL(name, FOLDER), 'utf8'),
}));

/** Of a story whose fourth line is the first of these. */
const failureOf = (...lines: readonly string[]): Played['failure'] =>
  play({ file: 'a.txt', text: ['# Two machines.', 'a mesh of 2, 1 voting', '', ...lines].join('\n') }).failure;

describe('the stories', () => {
  it.each(stories)('$name is true, and the same when it is told again', (story) => {
    const played = play(story);
    expect(played.failure, `npm run sim -- --story ${story.file} --verbose`).toBe(null);
    expect(play(story)).toEqual(played);
  });

  it('use the whole vocabulary', () => {
    const lines = stories
      .flatMap(({ text }) => text.split('\n'))
      .map((line) => line.replace(/^(now|within \S+|for \S+): /, ''));
    expect(
      Object.keys({ ...DEEDS, ...CLAIMS }).filter((form) => lines.every((line) => blanksOf(form, line) === undefined)),
    ).toEqual([]);
  });
});

describe('a false expectation fails, with its line and with what is so', () => {
  it.each([
    ['1s pass', 'within 2s: ada leads all', 'founder says founder; ada says founder'],
    ['1s pass', 'now: ada can name no leader', 'ada says founder'],
    ['1s pass', 'now: ada follow one of them', 'none of them leads'],
    ['1s pass', 'now: ada count 3 members, 1 voting', 'ada says 2, 1 voting'],
    ['1s pass', 'now: ada calls itself refused', 'ada says member'],
    ['1s pass', 'now: ada has reported JOINED', 'it has reported nothing'],
    ['1s pass', 'now: turns were taken by ada', 'turns were taken by nobody'],
    ['ada loses power', 'for 20s: ada is up to founder', 'founder says suspect'],
    ['ada loses power', 'for 20s: nobody has reported MEMBER_DOWN', 'founder says: ada is down'],
    ['ada loses power', 'now: founder leads all', 'ada is off'],
    ['ada loses power', 'now: all is well', 'ada is off'],
    ['at founder: invite', 'now: all have one history', 'their logs end at'],
    ['at founder: invite', 'now: it is refused with "no"', 'it is accepted'],
    ['at ada: join', 'now: it is accepted', 'it is refused with'],
    ['at ada: join', 'now: it is refused with "other words"', 'it is refused with'],
  ])('%s; %s', (deed, claim, instead) => {
    const failure = failureOf(deed, claim);
    expect(failure?.kind).toBe('untrue');
    expect(failure?.text).toContain(`a.txt:5: expected that ${claim.split(': ')[1]}, but ${instead}`);
  });
});

it('the checkers watch: they find a copy that was made behind their back', () => {
  const stage = new Stage('1');
  stage.found(3, 1);
  const { lineage, disk } = stage.machine('ada');
  stage.world.start(stage.world.addOf(lineage, disk.image()));
  stage.world.run(10_000);
  expect(stage.violation()).toMatch(/^(breaks-have-causes|contested-means-copied): /);
});

describe('a story that cannot be read says where, and what was probably meant', () => {
  it.each([
    ['ada looses power', 'did you mean "NODE loses power"?'],
    ['now: founder laeds all', 'did you mean "NODE leads NODES"?'],
    ['withn 5s: all is well', 'did you mean "within SPAN: TEXT"?'],
    ['help', 'one can say\n  a mesh of N, N voting\n'],
    ['adda loses power', 'there is no machine "adda"; did you mean ada?'],
    ['5x pass', "'5x' is not a duration"],
    ['ada is switched on', 'ada has to be off'],
    ['now: it is accepted', 'no command was given'],
  ])('%s', (line, words) => {
    const failure = failureOf(line);
    expect(failure?.kind).toBe('unreadable');
    expect(failure?.text).toMatch(/^a\.txt:4: /);
    expect(failure?.text).toContain(words);
  });

  it('an empty one is none', () => {
    expect(play({ file: 'a.txt', text: '' }).failure?.text).toBe(
      'a.txt:1: a story begins with "a mesh of N, N voting"',
    );
  });
});
