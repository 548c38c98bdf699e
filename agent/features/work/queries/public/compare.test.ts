import { describe, expect, it } from 'vitest';
import { type Answered, anomaliesOf, groupsOf } from './compare.ts';
import { questionOf } from './registry.ts';
import { wordingOf } from './wording.ts';

const names = ['attic', 'cellar', 'kitchen', 'shed', 'stairs'] as const;
const disk = questionOf('disk')!;
const security = questionOf('security')!;
const open = (what: string) => ({ finding: 'open port', what, count: null });
const odd = (question: typeof disk, answers: readonly Answered[]): readonly string[] =>
  anomaliesOf(question, answers).map(({ name, text }) => `${name}: ${text}`);

describe('what sets a node apart (K-13)', () => {
  it('is what it has and the others have not, or the other way round', () => {
    const answers = names.map((name) => ({
      name,
      rows: [
        ...(name === 'shed' ? [] : [open('tcp 22 (ssh)')]),
        ...(name === 'cellar' ? [open('tcp 4444')] : []),
        ...(name < 'd' ? [open('tcp 80')] : []),
      ],
    }));
    expect(odd(security, answers)).toEqual([
      'cellar: open port tcp 4444: 4 others have none',
      'shed: no open port tcp 22 (ssh): 4 others have one',
    ]);
  });

  it('is a value far from the usual one, not its size', () => {
    const rows = (used: number, size: number) => [{ mount: '/', size, free: 1, used }];
    const answers = names.map((name, at) => ({
      name,
      rows: rows(name === 'kitchen' ? 97 : 20 + at, name === 'attic' ? 9e12 : 1e9),
    }));
    expect(odd(disk, answers)).toEqual(['kitchen: /, used 97 %: usual is 23 %']);
  });

  it('is another version than everybody else has', () => {
    const answers = names.map((name) => ({
      name,
      rows: [{ kernel: name === 'shed' ? '5.10' : '6.1', cores: 4, arch: name < 'd' ? 'x64' : 'arm64' }],
    }));
    expect(odd(questionOf('inventory')!, answers)).toEqual(['shed: kernel 5.10: 4 others have 6.1']);
  });

  it('is nothing where all are different, or only two can be compared', () => {
    const answers = names.map((name, at) => ({ name, rows: [{ temperature: 30 + 10 * at }] }));
    expect(odd(questionOf('temperature')!, answers)).toEqual([]);
    expect(
      odd(security, [
        { name: 'attic', rows: [open('tcp 1')] },
        { name: 'shed', rows: [] },
      ]),
    ).toEqual([]);
  });
});

describe('what is odd by itself', () => {
  const ports = questionOf('ports')!;
  const port = (state: string, from = 'attic') => ({ port: 'tcp 4444', service: null, state, from });

  it('is told also where nobody can compare, and once', () => {
    const hidden = { name: 'shed', rows: [port('open, not listed')] };
    const told = 'shed: tcp 4444: open, but no local listener is known';
    expect(odd(ports, [hidden])).toEqual([told]);
    expect(odd(ports, [hidden, ...names.slice(0, 3).map((name) => ({ name, rows: [] }))])).toEqual([told]);
  });

  it('sets nobody apart where all have it, and no node is odd for who looked at it', () => {
    expect(
      odd(
        ports,
        names.map((name) => ({ name, rows: [port('closed from outside', name)] })),
      ),
    ).toEqual([]);
    const [group, ...others] = groupsOf(
      ports,
      ['attic', 'shed'].map((name) => ({ name, rows: [port('open', `not ${name}`)] })),
    );
    expect([group?.names, group?.rows[0]?.['from'], others]).toEqual([['attic', 'shed'], 'not attic, not shed', []]);
  });
});

describe('messages of logs', () => {
  it.each([
    ['Failed password for root from 10.0.0.7 port 40022 ssh2', 'Failed password for root from fe80::1:2 port 9 ssh2'],
    ['usb 1-1.4: reset high-speed USB device number 5', 'usb 2-1: reset high-speed USB device number 12'],
    [
      'mmcblk0: error -110 sending 0xff at Mon Dec 24 19:27:44 2026',
      'mmcblk0: error -84 sending 0x1a at Thu Jan  1 00:00:00 1970',
    ],
    ['link of 02:00:00:00:00:66 lost after 3.5 s', 'link of de:ad:be:ef:ca:fe lost after 12 s'],
  ])('are the same whatever their numbers, times and addresses are: %s', (one, other) => {
    expect(wordingOf(one)).toBe(wordingOf(other));
  });

  it('are not the same where their words differ', () => {
    expect(wordingOf('link eth0 is up')).not.toBe(wordingOf('link eth0 is down'));
    const row = (message: string) => [{ severity: 'error', count: 1, ago: 5, program: 'kernel', message }];
    const answers = names.map((name, at) => ({
      name,
      rows: row(name === 'shed' ? 'I/O error, sector 7' : `device ${String(at)} is slow`),
    }));
    // That it lacks the warning of the others is no news.
    expect(odd(questionOf('logs')!, answers)).toEqual(['shed: kernel I/O error, sector 7: 4 others have none']);
  });
});

it('what several nodes say stands there once: how often together, when last, the worst first (K-25)', () => {
  const said = (message: string, count: number, ago: number, severity: string | null = 'warning') => ({
    severity,
    count,
    ago,
    program: 'kernel',
    message,
  });
  const answers = [
    { name: 'shed', rows: [said('disk 7 is slow', 3, 40), said('failed', 1, 1, null)] },
    { name: 'attic', rows: [said('disk 1 is slow', 2, 60), said('all is lost', 1, 9, 'critical')] },
    { name: 'cellar', rows: [] },
  ];
  expect(groupsOf(questionOf('logs')!, answers)).toEqual([
    { names: ['attic'], rows: [said('all is lost', 1, 9, 'critical')] },
    { names: ['attic', 'shed'], rows: [said('disk 7 is slow', 5, 40)] },
    { names: ['shed'], rows: [said('failed', 1, 1, null)] },
    { names: ['cellar'], rows: [] },
  ]);
});

it('equal answers stand together, the most common first (K-12)', () => {
  const answers = names.map((name) => ({ name, rows: [{ kernel: name === 'attic' ? '5.10' : '6.1' }] }));
  expect(groupsOf(questionOf('inventory')!, answers).map((group) => group.names)).toEqual([
    ['cellar', 'kitchen', 'shed', 'stairs'],
    ['attic'],
  ]);
});
