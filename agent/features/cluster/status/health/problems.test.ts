import { describe, expect, it } from 'vitest';
import { agreedWall } from '#agent/features/cluster/status/public/clocks.ts';
import { ownProblems } from './problems.ts';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import { quorumWords } from '#agent/features/cluster/status/public/quorum-text.ts';
import { fitted } from '#agent/features/cluster/status/public/report.ts';
import { fact, met, pending } from '#agent/platform/health/obligation.ts';
import { entriesOf, isWorthSaying, withUnconfirmed } from '#agent/features/cluster/status/public/entries.ts';
import { ObligationTracker, unexplained } from './obligations.ts';
import { forReader } from './rights.ts';
import { verdictOf } from './verdict.ts';
import { DAY } from '#core/time/time.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { SOME_CAPABILITIES } from '#test/kit/small-world.ts';

const node: NodeView = {
  aid: 'rn1a',
  fingerprint: 'AAAA-AAAA-AAAA-AAAA',
  name: 'a',
  self: true,
  role: 'voter',
  voter: true,
  witness: false,
  leader: true,
  liveness: 'up',
  unstable: false,
  link: 'none',
  lastSeen: null,
  rttMs: null,
  address: null,
  trust: null,
  incarnation: 1,
  rotation: 0,
  capabilities: null,
  conditions: [],
  joinedAt: 0,
  contest: null,
};
const other: NodeView = {
  ...node,
  aid: 'rn1b',
  name: 'b',
  fingerprint: 'BBBB-BBBB-BBBB-BBBB',
  self: false,
  role: 'member',
  voter: false,
  leader: false,
};
const healthy: StatusView = {
  state: 'member',
  stateReason: null,
  self: node,
  startReason: 'clean',
  degraded: [],
  mesh: {
    id: '',
    tag: '',
    name: 'home',
    admission: 'approve',
    trustProfile: 'home',
    timing: 'sdcard',
    quorum: 1,
    voters: 1,
    leader: 'a',
    term: 1,
    commitIndex: 1,
    foundedAt: 0,
    parting: null,
    repairs: [],
  },
  nodes: [node, other],
  requests: [],
  approvals: [],
  closed: [],
  strangers: [],
  barred: [],
};
const reportOf = (problems = [], wall = null) => ({
  report: { problems, omitted: 0, wall, uptimeMs: 0, previousRun: null },
});
const problemsOf = (status, used, now) =>
  verdictOf(status, new Map([['rn1a', reportOf(ownProblems(status, used))]]), now).problems;
const codes = (status: Partial<StatusView>, used: number | null = 1): readonly string[] =>
  problemsOf({ ...healthy, ...status }, used, 10_000).map(({ severity, code }) => `${severity} ${code}`);

it('the headline claims no quorum that depends on a suspected voter', () => {
  const nodes = [node, ...(['suspect', 'down'] as const).map((liveness) => ({ ...other, voter: true, liveness }))];
  expect(quorumWords({ ...healthy, mesh: { ...healthy.mesh, voters: 3, quorum: 2 }, nodes })).toBe(
    '1 of 3 voters respond, need 2',
  );
});

it('a node that has not followed a repair reports nothing about the mesh', () => {
  const stale = { code: 'VOLUME_WAITING', scope: 'mesh', severity: 'critical', text: '', next: '' };
  const codesWith = (repairs) =>
    verdictOf(
      { ...healthy, mesh: { ...healthy.mesh, repairs } },
      new Map([['rn1b', reportOf([stale])]]),
      0,
    ).problems.map(({ code }) => code);
  expect(codesWith([])).toEqual([stale.code]);
  expect(codesWith([{ kind: 'unfollowed', nodes: ['b'], text: '', next: '' }])).toEqual(['REPAIR_UNFOLLOWED']);
});

describe('problems', () => {
  it('are none on a healthy member', () => {
    expect(codes({})).toEqual([]);
    expect(quorumMargin(healthy)).toBe(0);
  });
  it.each([
    ['0.6.3', ['warning AGENT_TOO_OLD']],
    ['0.7.0', []],
    ['0.10.0', []],
    ['1.0.0', []],
    ['0.0.0', []],
  ])('name a member of release %s if it is too old', (agentVersion, expected) => {
    const returned = { ...other, capabilities: { ...SOME_CAPABILITIES, agentVersion } };
    expect(codes({ nodes: [node, returned] })).toEqual(expected);
  });
  it('come worst first', () => {
    const hot = {
      kind: 'hot',
      severity: 'warning',
      text: 'hot',
      value: 85,
      worst: 85,
      unit: '°C',
      since: 0,
      until: null,
    } as const;
    const waiting = { fingerprint: 'C', aid: 'c', name: 'c', address: 'x', since: 0, expiresAt: 1, capabilities: null };
    expect(
      codes({ degraded: ['peers'], nodes: [node, { ...other, conditions: [hot] }], requests: [waiting] }, 0),
    ).toEqual(['critical NO_INTERFACE', 'critical STATE_DEGRADED', 'warning HOT', 'notice REQUESTS_WAITING']);
  });
  it('tell one lost node from isolation and lost quorum', () => {
    const down = { ...other, liveness: 'down' } as const;
    expect(codes({ nodes: [node, down, other] })).toEqual(['warning NODE_DOWN']);
    expect(codes({ nodes: [node, down] })).toEqual(['critical ISOLATED', 'warning NODE_DOWN']);
    expect(codes({ nodes: [{ ...node, voter: false }, { ...down, voter: true }, other] })).toEqual([
      'critical QUORUM_UNREACHABLE',
      'warning NODE_DOWN',
    ]);
  });
  it('tell what one member says of another from what is known', () => {
    const contest = {
      aid: 'b',
      name: 'b',
      since: 0,
      believed: false,
      observers: ['c'],
      holders: [],
      text: 'b is one identity on two machines',
    };
    expect(codes({ nodes: [node, { ...other, contest }] })).toEqual(['notice IDENTITY_CONTESTED']);
    expect(codes({ nodes: [node, { ...other, contest: { ...contest, believed: true } }] })).toEqual([
      'critical IDENTITY_CONTESTED',
    ]);
  });
  it('omit a node condition that has ended', () => {
    const over = {
      kind: 'hot',
      severity: 'warning',
      text: 'hot',
      value: 85,
      worst: 85,
      unit: '°C',
      since: 0,
      until: 5,
    } as const;
    expect(codes({ nodes: [{ ...node, conditions: [over] }] })).toEqual([]);
  });
  it.each([
    ['unjoined', 'notice UNJOINED'],
    ['lobby', 'notice WAITING_FOR_APPROVAL'],
    ['refused', 'critical REFUSED'],
    ['contested', 'critical IDENTITY_CONTESTED'],
  ] as const)('a node that is %s says what to do', (state, expected) => {
    expect(codes({ state, mesh: null, nodes: [node] })).toEqual([expected]);
  });
  it('a banned node is told how to return, and not to forget the members that refuse it', () => {
    const problems = problemsOf(
      { ...healthy, state: 'refused', nodes: [node, { ...other, liveness: 'down' }] },
      1,
      10_000,
    );
    expect(problems).toMatchObject([{ code: 'REFUSED', next: expect.stringContaining('robonet node unbar a') }]);
  });
});

it('names the skills and labels that others do not hear of', () => {
  const problemsWith = (length: number): readonly object[] => {
    const skills = Array.from({ length }, (_, at) => `shelf${String(at + 1)}=yes`);
    return problemsOf({ ...healthy, self: { ...node, capabilities: { ...SOME_CAPABILITIES, skills } } }, 1, 0);
  };
  expect(problemsWith(64)).toEqual([]);
  expect(problemsWith(66)).toMatchObject([
    { code: 'SKILLS_UNTOLD', text: expect.stringMatching(/omitted: shelf65=yes, shelf66=yes$/) },
  ]);
});

describe('the mesh-wide list', () => {
  const third = { ...other, aid: 'rn1c', name: 'c' };
  const verdict = (checks, nodes = [node, other, third]) =>
    verdictOf({ ...healthy, nodes }, new Map(checks.map((check, index) => [nodes[index].aid, check])), 0);
  const failing = { code: 'X', severity: 'critical', text: 'it fails', next: 'Fix it.', remedies: [] };
  const now = Date.UTC(2026, 5, 1);
  const clocks = (walls, nodes?) =>
    verdict(
      walls.map((wall) => reportOf([], wall)),
      nodes,
    ).problems.map(({ severity, text }) => `${severity} ${text}`);

  it('names a node that receives no changes, and leaves out what it says about the mesh', () => {
    const repairs = [{ kind: 'behind', nodes: ['a'], text: 'it receives no changes', next: 'Follow a.' }];
    const stale = { ...healthy, mesh: { ...healthy.mesh, voters: 2, quorum: 2, repairs } };
    expect(codes(stale)).toEqual(['critical LOG_BEHIND']);
    const report = reportOf([...ownProblems(stale, 1), { ...failing, scope: 'mesh' }]);
    expect(verdict([reportOf(), report, reportOf()]).problems).toMatchObject([{ code: 'LOG_BEHIND', node: 'b' }]);
  });

  it("names another node's problem and where to fix it", () => {
    expect(verdict([reportOf(), reportOf([failing]), reportOf()])).toEqual({
      problems: [
        {
          code: 'X',
          severity: 'critical',
          text: 'b: it fails',
          plain: { headline: 'b: it fails.', data: 'Whether data is affected is not known.', step: null },
          next: 'On b: Fix it.',
          remedies: [],
          node: 'b',
          nodes: ['b'],
        },
      ],
      unchecked: [],
    });
  });
  it('lists once what several nodes report', () => {
    const shared = (text) => ({ ...failing, code: 'Y', scope: 'mesh', text });
    expect(
      verdict([reportOf([failing]), reportOf([failing, shared('1 left')]), reportOf([shared('2 left')])]).problems,
    ).toMatchObject([
      { text: 'a, b: it fails', node: null, nodes: ['a', 'b'] },
      { text: '1 left', node: null, nodes: [] },
    ]);
  });
  it('says what is unknown about a frozen and a stopped node', () => {
    expect(verdict([reportOf(), { failure: 'silent', detail: 'no answer' }, reportOf()])).toMatchObject({
      problems: [{ code: 'HEALTH_UNKNOWN', severity: 'warning', node: 'b' }],
      unchecked: [{ reason: 'silent' }],
    });
    expect(
      verdict([reportOf(), reportOf(), reportOf([failing])], [node, other, { ...third, liveness: 'stopped' }]),
    ).toMatchObject({
      problems: [{ code: 'NODE_DOWN', node: 'c' }],
      unchecked: [{ node: 'c', reason: 'offline' }],
    });
  });
  it.each(['suspect', 'down', 'stopped'])(
    'has no problem with a laptop that is %s, and does not call it checked',
    (liveness) => {
      const laptop = { ...other, liveness, unstable: true, capabilities: { ...SOME_CAPABILITIES, sleeps: true } };
      expect(verdict([reportOf()], [node, laptop])).toEqual({
        problems: [],
        unchecked: [{ node: 'b', reason: 'asleep' }],
      });
    },
  );
  it('judges clocks by the majority, also when the wrong one asks', () => {
    expect(clocks([now, now + 60_000, now - 30_000])).toEqual([]);
    expect(clocks([now + 40 * DAY, now, now])).toEqual(['critical a: the clock is 40 d ahead of the other nodes']);
    expect(clocks([now, now, now - 600_000])).toEqual(['warning c: the clock is 10 min behind the other nodes']);
    expect(clocks([0, 0, now])).toEqual(['critical a, b: the clock is not set: it reads the year 1970']);
  });
  it('names both of two clocks that differ, unless only one has network time', () => {
    expect(clocks([now, now + 20 * DAY], [node, other])).toHaveLength(2);
    const unset = {
      ...other,
      conditions: [{ kind: 'clock-unsynchronised', severity: 'notice', text: '', until: null }],
    };
    expect(clocks([now, now + 20 * DAY], [node, unset])).toEqual([
      'critical b: the clock is 20 d ahead of the other nodes',
      'notice b: ',
    ]);
  });
  it("takes the majority's time in place of a wrong clock of its own", () => {
    const agreed = (own, ...walls) =>
      agreedWall(
        { node, wall: own },
        walls.map((wall, index) => ({ node: [other, third][index], wall })),
      );
    expect([
      agreed(now - 21 * DAY, now, now),
      agreed(now + 5, now, now + 40 * DAY),
      agreed(0, now),
      agreed(now, now + DAY),
    ]).toEqual([now, now + 5, now, now]);
  });
  it('does not believe a node with a wrong clock that a backup is overdue', () => {
    const problems = [{ ...failing, code: 'OVERDUE', scope: 'mesh', trustsClock: true }];
    const codesAt = (wall) =>
      verdict([reportOf(problems, wall), reportOf([], now), reportOf([], now)]).problems.map(({ code }) => code);
    expect([codesAt(now), codesAt(now + 40 * DAY)]).toEqual([['OVERDUE'], ['CLOCK_WRONG']]);
  });
  it('keeps the worst problems in a small frame, and counts the others', () => {
    const { problems, omitted } = fitted(
      reportOf([...Array(100).fill({ ...failing, severity: 'notice' }), failing]).report,
      1000,
    );
    expect([problems[0].severity, problems.length + omitted, omitted > 0]).toEqual(['critical', 101, true]);
  });
});

describe('obligations', () => {
  const serving = { kind: 'serving', subject: 'wiki', service: 'wiki' };
  const after = (ms, obligation) => {
    const tracker = new ObligationTracker();
    tracker.assess([obligation], 'rn1a', 0);
    return tracker.assess([obligation], 'rn1a', ms);
  };

  it.each([
    [met(5_000), 100_000, []],
    [met(45_000), 100_000, ['warning OBLIGATION_UNKNOWN']],
    [undefined, 30_000, ['warning OBLIGATION_UNKNOWN']],
    [pending('it starts', 90_000), 10_000, []],
    [pending('it starts', 90_000), 30_000, ['notice OBLIGATION_PENDING']],
    [pending('it starts', 90_000), 90_000, ['critical OBLIGATION_OVERDUE']],
  ])('with the evidence %j for %i ms give %j', (evidence, ms, expected) => {
    const assessed = after(ms, { ...serving, evidence });
    expect(unexplained(assessed, []).map(({ severity, code }) => `${severity} ${code}`)).toEqual(expected);
    expect(unexplained(assessed, [{ explains: [fact('serving', 'wiki')] }])).toEqual([]);
  });

  it.each([0, 30_000])('that have been pending for %i ms are in a short answer once', (ms) => {
    const obligations = after(ms, { ...serving, evidence: pending('it starts', 90_000) });
    const verdict = verdictOf(healthy, new Map([['rn1a', reportOf(unexplained(obligations, []))]]), 0, { obligations });
    expect(withUnconfirmed(verdict).filter(isWorthSaying)).toMatchObject([{ service: 'wiki' }]);
  });

  it.each([
    [{ 'serving wiki': 'met' }, 'met', []],
    [{}, 'unknown', [{ code: 'OBLIGATION_UNKNOWN', node: 'b' }]],
    [undefined, 'unknown', [{ code: 'HEALTH_UNKNOWN', severity: 'notice' }]],
  ])('whose witness reports %j are %s', (witnessed, state, problems) => {
    const checks = new Map([['rn1b', { report: { ...reportOf().report, uptimeMs: DAY, witnessed } }]]);
    const obligations = after(60_000, { ...serving, witness: 'rn1b', evidence: met() });
    expect(verdictOf(healthy, checks, 0, { obligations })).toMatchObject({ problems, obligations: [{ state }] });
  });
});

describe('causes and advice', () => {
  const down = { ...other, liveness: 'down' };
  const up = { ...other, aid: 'rn1c', name: 'c' };
  const listed = (status, problems, absence = { port: 'unreachable', onlyCopies: [] }) =>
    verdictOf({ ...healthy, ...status }, new Map([['rn1a', reportOf(problems)]]), 0, {
      absences: new Map([['rn1b', absence]]),
    }).problems;
  const problem = (service, links) => ({
    code: 'X',
    severity: 'critical',
    scope: 'mesh',
    service,
    text: service,
    next: '',
    ...links,
  });

  it('lists consequences beneath their root cause, which takes their severity', () => {
    const waiting = (name) =>
      problem(name, { summary: 'waiting', explains: [name], dependsOn: [fact('online', 'rn1b')] });
    const problems = [waiting('db'), waiting('wiki'), problem('web', { dependsOn: ['db'] })];
    expect(entriesOf(listed({ nodes: [node, down, up] }, problems))).toMatchObject([
      { code: 'NODE_DOWN', severity: 'critical', consequences: [{ text: 'db, wiki: waiting' }, { text: 'web' }] },
    ]);
  });
  it('lists a start after a failover beneath the dead node, and no other start', () => {
    const lost = problem('db', { code: 'VOLUME_CHANGES_LOST', dependsOn: [fact('online', 'rn1b')] });
    const starting = (name) =>
      problem(name, { code: 'OBLIGATION_PENDING', severity: 'notice', text: `${name} starts` });
    const problems = listed({ nodes: [node, down, up] }, [lost, starting('db'), starting('web')]);
    expect(entriesOf(problems)).toMatchObject([{ code: 'NODE_DOWN' }, { text: 'web starts' }]);
  });
  it('shows both of two problems that blame each other', () => {
    const problems = [
      problem('a', { explains: ['a'], dependsOn: ['b'] }),
      problem('b', { explains: ['b'], dependsOn: ['a'] }),
    ];
    expect(entriesOf(listed({}, problems))).toHaveLength(2);
  });
  it('says only that a laptop is away, unless an address answers', () => {
    const self = { ...node, voter: false, capabilities: { ...SOME_CAPABILITIES, sleeps: true } };
    const status = { self, nodes: [self, { ...down, voter: true }] };
    const away = listed(status, [problem('wiki')]);
    expect(away).toMatchObject([{ code: 'ISOLATED', text: expect.stringContaining('away from home') }]);
    expect(JSON.stringify(away)).not.toMatch(/repair|forget/);
    expect(entriesOf(listed(status, [], { port: 'closed', onlyCopies: [] }))).toMatchObject([{ code: 'NODE_DOWN' }]);
  });
  it("blames this node's connection only if no address answers", () => {
    const nodes = [node, down, { ...up, liveness: 'down' }];
    const entries = (port) => entriesOf(listed({ nodes }, [], { port, onlyCopies: [] }));
    expect(entries('unreachable')).toMatchObject([{ code: 'ISOLATED' }]);
    expect(entries('disk-full')).toMatchObject([
      { node: 'b', next: expect.stringContaining('Free space') },
      { node: 'c' },
    ]);
  });
  it('does not offer to forget a node whose holdings are unknown', () => {
    expect(problemsOf({ ...healthy, nodes: [node, down, up] }, 1, 0)).toMatchObject([
      { remedies: [{ effect: 'reads' }] },
    ]);
  });
  it('offers to forget a node only if it has no only copy, and says who may', () => {
    const offline = (onlyCopies) => listed({ nodes: [node, down, up] }, [], { port: 'unreachable', onlyCopies })[0];
    expect(offline(['wiki']).remedies).toMatchObject([{ effect: 'reads' }]);
    expect(offline([]).remedies).toMatchObject([{ method: 'forget', input: { node: 'b' }, assumesOff: ['b'] }]);
    expect(forReader(offline([]), { role: 'local', actsAsAdmin: true })).toEqual(offline([]));
    expect(forReader(offline([]), { role: 'local', actsAsAdmin: false, onlyVoter: 'a' }).next).toContain(
      'Do that on a',
    );
  });
});
