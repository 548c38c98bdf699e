import { Fault } from '#core/errors/fault.ts';
import { globSync, readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { adviceActions, adviceLink } from './advice.ts';
import { actionsFor } from './problem-actions.ts';

/** What has neither a button nor a link to one. A pattern matches a command's words, or the arguments of `remedy`. */
const EXCEPTIONS = {
  'a physical act does the same: reconnect the power': /^agent start/,
  'a physical act does the same: write the card again, and use its set-up page': /^(?:init|join|leave|identity rotate)/,
  'the owner must tell the clones apart at the machines': /^identity settle .* --copy/,
  'it only prints more of what the problem says':
    /^(?:status|top|explain|sentinel explain|volume show|alerts rules|node \$)/,
  'it concerns something that only a terminal sets up':
    /^(?:app up|colonize|https domain|name certificate|node unbar|run --needs|store s3)/,
  'a backup without a schedule was started from a terminal, maybe to that computer':
    /report.ts: 'repairs', words, null/,
  'it copies data or a key to a computer': /^(?:volume (?:get|export)|store key)/,
  'it is the last resort for a node that the update from the page skips': /^update --file/,
  'the new certificate would cut off the page that ordered it': /^https local --renew/,
  'the page may be served by the very node that is to lose its rights': /^(?:node bar|voters remove)/,
  "it acts on one node's own index, and the page may be served by another": /^store rebuild/,
  'the command reads the backup itself; the page restores files only with the whole mesh':
    /^backup restore .*--missing/,
  'it is a later step, and has its button in the problem that is then reported':
    /^(?:voters follow|volume (?:dismiss|move|recover))/,
};
const INPUTS = {
  'update.start': { source: { url: 'http://nas.lan/' } },
  act: { action: 'reboot', on: ['a'] },
  'approvals.request': { name: 'services.prepare-node', input: { name: 'a' } },
  'objects.free': { what: 'purged' },
};
/** For the calls of `remedy` that take their words or method from a variable. */
const INDIRECT = [
  [/objects\/health.ts: 'discards', words, call/, { method: 'objects.free' }],
  [/history-report.ts: 'repairs', words/, { words: 'backup run /b --keep-by-time' }],
  [/gaps.ts: effect,/, { words: 'backup run /b --include /srv' }],
  [/\$\{words\} --every/, { words: 'backup run /b --every 1d' }],
  [/\$\{words\} --resume/, { words: 'backup restore --resume' }],
  [/'workflows.approve'/, { words: 'workflow approve' }],
] as const;

const sources = globSync('agent/**/*.ts')
  .filter((path) => !/\.test\.ts$|health\/remedy\.ts$/.test(path))
  .map((path) => [path, readFileSync(path, 'utf8')]);

function* changingRemedies() {
  for (const [path, text] of sources) {
    for (const rest of text.split(/\bremedy\((?!\s*'reads')/).slice(1)) {
      let end = 0;
      for (let depth = 1; depth > 0 && end < rest.length; end += 1) depth += { '(': 1, ')': -1 }[rest[end]] ?? 0;
      const source = `${path}: ${rest.slice(0, end)}`;
      const isLocal = source.includes("role: 'local'");
      yield {
        source,
        words: /^\s*'\w+',\s*['`](.*?)['`],/.exec(rest)?.[1] ?? '',
        method: /\[\s*'([\w.-]+)',/.exec(source)?.[1] ?? null,
        effect: /\w+/.exec(rest)[0],
        role: isLocal ? 'local' : 'admin',
        node: isLocal ? 'a' : null,
        assumesOff: source.includes('assumesOff') ? ['b'] : [],
        ...INDIRECT.find(([pattern]) => pattern.test(source))?.[1],
      };
    }
  }
}

/** The commands that the files with problems name in plain text. */
function* namedCommands() {
  for (const [source, text] of sources.filter(
    ([, each]) => /\bProblem\b/.test(each) && /severity|problem\(/.test(each),
  )) {
    const code = text.replace(/^\s*(?:\/\*|\/\/|\*).*/gm, '');
    for (const [, words] of code.matchAll(/(?<![:=] )`(?:sudo )?robonet ([^`\\]+)/g))
      yield { source, words, method: null, node: null };
  }
}

const buttonsOf = (method, input, api = {}) => actionsFor(api, { method, input, node: null });

test('every remedy has a button, a link to one, or a reason for having neither', () => {
  const without = [...changingRemedies(), ...namedCommands()].filter((remedy) => {
    const problem = { code: 'ANY', node: 'a', next: `Run \`robonet ${remedy.words}\`.` };
    const buttons = actionsFor({}, { ...remedy, input: INPUTS[remedy.method] ?? {} });
    return buttons.length + adviceActions({}, problem).size === 0 && adviceLink(problem) === undefined;
  });
  const reasonFor = ({ words, source }) =>
    Object.entries(EXCEPTIONS).find(([, pattern]) => pattern.test(words) || pattern.test(source))?.[0];
  expect(without.filter((remedy) => reasonFor(remedy) === undefined)).toEqual([]);
  expect(new Set(without.map(reasonFor))).toEqual(new Set(Object.keys(EXCEPTIONS)));
});

test('a node that does not answer gets no button that needs it', () => {
  const next = 'Run `robonet doctor`, then `sudo systemctl restart robonet`.';
  const labelsFor = (code) => [...adviceActions({}, { code, node: 'a', next }).values()].map(({ label }) => label);
  expect(labelsFor('BACKGROUND_STUCK')).toEqual(['Check a', 'Restart a']);
  expect(labelsFor('NODE_DOWN')).toEqual([]);
});

test.each([
  ['act', { action: 'shutdown', on: ['a'] }],
  ['act', { action: 'reboot', on: [] }],
  ['settle', { node: 'a', copy: 'boot' }],
  ['approvals.request', { name: 'plugins.install', input: { name: 'a' } }],
])('a member gets no button for %s with %j', (method, input) => {
  expect(buttonsOf(method, input)).toEqual([]);
});

test.each([
  ['forget', { node: 'a' }, 'members.remove', 1],
  ['config.change', { restore: 'new' }, 'backups.replace-node', 2],
])(
  '%s names the data that is lost, and refuses if the person has not read that',
  async (method, input, kind, nodes) => {
    const losses = [];
    const results = {
      status: {
        nodes: [
          { aid: 'old', name: 'a', fingerprint: 'F', voter: true },
          { aid: 'new', name: 'a', fingerprint: 'G', liveness: 'up', access: { admission: 'verified' } },
        ].slice(0, nodes),
        requests: [],
      },
      'approvals.losses': { losses },
      'approvals.all-dependants': [],
      'approvals.preview': {},
      'members.holdings': { holdings: [] },
      'status.consequences': [],
      'status.difference': { consequences: [], dependants: [], adopted: [] },
      'config.change': { change: null },
      'config.reflashed': [{ aid: 'new', formerAid: 'old', former: { name: 'a' } }],
      'backups.apps': [],
      'backups.dependants': [],
      'backups.list': [],
      'ingress.dependants': [],
      'ingress.list': [],
      'secrets.list': [],
      'volumes.list': [],
      'services.definitions': [],
      'volumes.inventory': { volumes: [] },
    };
    const call = async (name) => {
      if (name === 'changes.plan') throw new Fault('RN-AGENT-008', 'no method changes.plan');
      return results[name];
    };
    const context = { api: { call }, operate: vi.fn(), values: {} };
    const [{ preview, run }] = buttonsOf(method, input, context.api);
    const stale = await preview({});
    losses.push({ id: 'volume:wiki@old', text: 'the volumes of wiki' });
    expect(await run({ ...context, plan: stale.id })).toMatchObject({ tone: 'warning' });
    const { id, losses: shown } = await preview({});
    expect(shown).toContainEqual(expect.stringContaining('the volumes of wiki'));
    await run({ ...context, plan: id });
    expect(context.operate.mock.calls).toMatchObject([[{ name: kind }, {}, { acceptLosses: ['volume:wiki@old'] }]]);
  },
);

test('a decision on what to back up links to the page that has its form', () => {
  const next = 'To back that up, run `robonet backup run /b --on a --every 1d --include /srv/films`.';
  expect(adviceLink({ next, node: null })).toMatchObject({ panel: 'backups' });
});

test('the button of a scheduled command runs no other command, and reports a failure', () => {
  const [button] = buttonsOf('services.exec', { name: 'shop', schedule: 'dump', command: ['rm', '-r', '/data'] });
  expect(button.input).toEqual({ name: 'shop', command: [], schedule: 'dump', input: '' });
  expect([[{ code: 0 }], [{ code: 1 }], []].map((items) => button.describe(items).tone)).toEqual([
    undefined,
    'warning',
    'warning',
  ]);
});
