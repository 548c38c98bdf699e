/** Features depend on each other only as they declare. */
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { catalogue } from '#core/errors/catalogue.ts';
import { featureText } from '#mesh/approvals/order-text.ts';
import { importsOf } from '#scripts/tidy/imports.ts';
import { isTest, readTree, typescriptOf } from '#scripts/tidy/source-tree.ts';
import { COMMANDS } from './images/feature-commands.ts';
import { featuresFor } from '#agent/platform/feature-names.ts';

const tree = [...typescriptOf(readTree(resolve(import.meta.dirname, '..')))];
const sources = tree.filter(([path]) => path.startsWith('agent/features/') && !isTest(path));
const libraries = tree.filter(([path]) => path.startsWith('agent/lib/') && !isTest(path));
const contracts = await Promise.all(features.map(contractOf));
const names = features.map(({ name }) => name);
const methodsOf = ({ api, rpc }) => Object.keys({ ...api, ...rpc });
const owners = new Map(
  contracts.flatMap((contract, index) => methodsOf(contract).map((method) => [method, names[index]])),
);

test('every folder is in the list, after the features it requires', () => {
  expect(new Set(sources.map(([path]) => path.split('/')[3]))).toEqual(new Set(names));
  for (const [index, { name, requires }] of features.entries())
    expect(
      requires.filter((other) => !names.slice(0, index).includes(other)),
      name,
    ).toEqual([]);
});

test('a feature uses only required features, through their contracts, public folders and store keys', () => {
  const problems = new Set();
  for (const [path, text] of sources) {
    const { name, requires } = features[names.indexOf(path.split('/')[3])];
    const used = [...text.matchAll(/\.(?:call|stream)\(\s*(?:[\w.]+, )?'([\w.-]+)'|\buse\('(\w+)'/g)].map(
      ([, method, feature]) => feature ?? owners.get(method),
    );
    const storeKeys = /['`](\w+)\/(?:trusted|approved|voters|nodes)\//g;
    const anyKeys = /\bstore\.raw\b|\bnode\.store\b|\bnode: \{ store\b/.test(text) ? /['`](\w+)\//g : storeKeys;
    used.push(...Array.from(text.matchAll(anyKeys), ([, owner]) => owner).filter((owner) => names.includes(owner)));
    for (const { target = '' } of importsOf(path, text)) {
      const [, other = name, module] = /^agent\/features\/[^/]+\/([^/]+)\/(.+)/.exec(target) ?? [];
      used.push(other);
      const isPublic = module === 'contract.ts' || module?.startsWith('public/');
      if (other !== name && !isPublic) problems.add(`${path} imports ${module} of ${other}`);
    }
    for (const other of used)
      if (other !== undefined && other !== name && !requires.includes(other))
        problems.add(`${name} does not require ${other}`);
  }
  expect([...problems].join('\n')).toBe('');
});

test('methods, error codes and JSON documents are declared once', async () => {
  const documents = await Promise.all(
    features.map(async (feature) => Object.keys((await feature.documents?.())?.documents ?? {})),
  );
  const declared = contracts.flatMap(({ errors = {} }) => Object.values(errors).map(({ code }) => code));
  const codes = [...Object.keys(catalogue), ...declared];
  for (const all of [contracts.flatMap(methodsOf), codes, documents.flat()])
    expect(all.filter((name, index) => all.indexOf(name) !== index)).toEqual([]);
});

test('an effect that says that nothing was done has the flag changedNothing', () => {
  const unflagged = /effect: (['"])(?:Nothing (?:was|has) |No \w+ was )(?:(?!\1).)*\1(?!,\s+changedNothing: true)/g;
  const files = tree.filter(
    ([path]) => /^(agent|core|mesh)\//.test(path) && !isTest(path) && !path.endsWith('/provision-faults.ts'),
  );
  expect(files.flatMap(([path, text]) => (text.match(unflagged) ?? []).map((effect) => `${path}: ${effect}`))).toEqual(
    [],
  );
});

test('a prefixed method belongs to the feature it names', () => {
  expect(
    [...owners].filter(([method, owner]) => method.includes('.') && featuresFor(features, method)[0]?.name !== owner),
  ).toEqual([]);
});

test('only the platform starts workloads', () => {
  // Commands that run in the user's terminal, and short calls of the machine's own tools.
  const allowed = [
    'hardware/binding/otp-binding.ts',
    'lib/facts/background-report.ts',
    'backups/storage/programs.ts',
    'apps/docker-files-beside.ts',
    'apps/docker-project.ts',
    'apps/move-in-on-node.ts',
    'images/push-command.ts',
    'onboarding/colonize/appliance.ts',
    'onboarding/seed/apply.ts',
    'plugins/host/serve.ts',
    'pools/processes.ts',
    'pools/semaphore-command.ts',
    'pools/worker-command.ts',
    'queries/answers/program.ts',
    'services/public/compose/folder-facts.ts',
    'update/install/release.ts',
    'update/install/update.ts',
    'voice/audio/alsa.ts',
    'voice/setup-command.ts',
    'volumes/public/archive.ts',
  ];
  const matching = (pattern) =>
    [...sources, ...libraries]
      .filter(([, text]) => pattern.test(text))
      .map(([path]) => path.replace(/^agent\/(features\/[^/]+\/)?/, ''));
  expect(
    matching(/child_process'|\b(?:spawnConfined|openSandbox|openStrictSandbox)\b/).filter(
      (path) => !allowed.includes(path),
    ),
  ).toEqual([]);
  expect(matching(/['"]systemd-run\b/)).toEqual([]);
});

test('features open databases and saved JSON through platform.state', () => {
  const ownWay =
    /new DatabaseSync\(|JSON\.parse\((?:textOf\(|Buffer\.from\()?read(?:FileSync|WholeFile)\(|replaceFile\([^\n]*JSON\.stringify/;
  // The update files are shared with the start script and with other releases. A torn behaviour record only starts anew.
  // A recovery opens a copy of an app's database, which is no state of the agent.
  const allowed =
    /-command\.ts$|volumes\/public\/sqlite-recovery\.ts$|^agent\/features\/(maintenance\/update\/|work\/plugins\/runtime\/activity\.ts)/;
  expect(
    [...sources, ...libraries].filter(([path, text]) => ownWay.test(text) && !allowed.test(path)).map(([path]) => path),
  ).toEqual([]);
});

test('features define no loops or locks of their own', () => {
  const ownClass = /\bclass (?:\w*Loop|\w*Semaphore|\w*Mutex|\w*Lock|Queue|Wakeup)\b/;
  expect([...sources, ...libraries].filter(([, text]) => ownClass.test(text)).map(([path]) => path)).toEqual([]);
});

test('agent code takes the time and its timers from the clock', () => {
  const ownWay = /\b(?:Date|performance)\.now\b|new Date\(\)|(?<![.\w])set(?:Timeout|Interval)(?:\(| as | \})/;
  // The page runs in a browser, and the plugins' guest code and templates in QuickJS.
  const allowed = /^agent\/platform\/time\/|\/ui\/page\/|\/plugins\/(host\/guest|cli\/templates)\.ts$|\.fixture\.ts$/;
  const agent = tree.filter(([path]) => path.startsWith('agent/') && !isTest(path) && !allowed.test(path));
  expect(agent.filter(([, text]) => ownWay.test(text)).map(([path]) => path)).toEqual([]);
});

test('an approver can read about every operation and every protected write', () => {
  const commands = contracts.flatMap((contract) => Object.keys(contract.highRiskCommands ?? {}));
  expect(commands.filter((name) => featureText({ name, input: '{}' }, '').includes('CANNOT EXPLAIN'))).toEqual([]);
  const requesting = sources
    .filter(([, text]) => text.includes('.requestApproval('))
    .map(([path]) => path.split('/')[3]);
  const silent = features.filter(({ name, requestText }) => requesting.includes(name) && requestText === undefined);
  expect(silent.map(({ name }) => name)).toEqual([]);
});

test('every feature says how a backup holds its state, or why it does not', async () => {
  expect(features.filter(({ backup }) => backup === undefined).map(({ name }) => name)).toEqual([]);
  const modules = await Promise.all(features.flatMap(({ backup }) => (typeof backup === 'function' ? [backup()] : [])));
  const kinds = modules.flatMap((module) => module.kinds.map(({ kind }) => kind));
  expect(kinds).toEqual([...new Set(kinds)]);
});

test('the image tests run every feature on a real kernel', () => {
  const withOwnTest = ['autoupdate', 'update'];
  expect(new Set([...Object.keys(COMMANDS), ...withOwnTest])).toEqual(new Set(names));
});
