/** Opens every dialog that the page offers, as an owner would, and reads it. */
import assert from 'node:assert/strict';
import { features } from '#agent/features.ts';
import { Pages } from '#agent/features/interfaces/ui/pages.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { inject } from '../faults.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { inFeature } from '../remote-device.ts';
import type { Scenario } from '../world.ts';

const INTERNAL_NAMES = {
  hash: /(?<![\w-])(?=[a-f]*\d)(?=\d*[a-f])[\da-f]{7,}\b/,
  snapshot: /\b\d+-\d+-\d{9,}/,
  key: /\brn(?:op)?1\.|\baid:|[\w-]{40,}/,
  'problem code': /\b(?:ALERT|BACKUP|NODE|SERVICE|VOLUME|DISK)_[A-Z_]+\b/,
  'line of a diff': /\(unset\)/,
  schedule: /\* \* /,
  'missing value': /undefined|\[object |NaN/,
};
/** The plans for nodes may name a command, because only a terminal can replace a key. */
const COMMAND = { 'command or flag': /`robonet |[ (`]--[a-z]/ };
/** An approval keeps each identifier in parentheses, after the words for it. */
const IN_PARENTHESES = / \([\da-f-]+\)/g;

interface Dialog {
  readonly title: string;
  readonly lines: readonly string[];
}

/** Returns the objects, at any depth, that have this field. */
function partsWith(field: string, value) {
  if (typeof value !== 'object' || value === null) return [];
  return [...(field in value ? [value] : []), ...Object.values(value).flatMap((each) => partsWith(field, each))];
}

async function linesOf(action, pages): Promise<string[]> {
  const fields = (await action.form?.()) ?? action.fields ?? [];
  const values = Object.fromEntries(
    fields.map(({ name, value, choices }) => [name, value ?? choices?.[0]?.value ?? '']),
  );
  // A dialog that needs typed text shows an error instead of its plan.
  const plan = await action.preview?.(values).catch((error) => pages.failureOf(error).error);
  const { steps = [], losses = [], warnings = [], details = [], message, next } = plan ?? {};
  const labels = fields.flatMap(({ label, hint, choices = [] }) => [label, hint, ...choices.map((each) => each.label)]);
  return [action.confirm, ...labels, ...losses, ...steps, ...warnings, ...details, message, next].filter(Boolean);
}

/** Follows the links from every panel, and returns the dialogs, the problems and the requests of those pages. */
function readPages(machine): Promise<Dialog[]> {
  return inFeature(machine, 'ui', async ({ api, signal }) => {
    const status = () => api.call('status', {});
    const pages = await Pages.load(
      { client: api, roleFor: () => 'admin', status, whileReachable: (work) => work },
      features,
    );
    const { panels } = await pages.render({ panel: 'apps' }, signal);
    const routes = new Map(panels.map(({ id }) => [id, { panel: id }]));
    const dialogs = new Map<string, Dialog>();
    for (const [place, route] of routes) {
      const { blocks } = await pages.render(route, signal);
      // The pages of the many settings are alike.
      const links = partsWith('panel', blocks).filter(({ panel, item }) => item !== undefined && panel !== 'config');
      for (const { panel, item } of links) routes.set(`${panel}/${item}`, { panel, item });
      for (const { id: section } of partsWith('sections', blocks).flatMap(({ sections }) => sections))
        if (section !== undefined && route.section === undefined)
          routes.set(`${place}/${section}`, { ...route, section });
      for (const notice of partsWith('notices', blocks).flatMap(({ notices }) => notices)) {
        const { text, next, effects = [], details = [] } = notice;
        // The last detail of a request is the ID that the terminal shows for it.
        const lines = [text, next, ...effects, ...details.slice(0, -1)];
        dialogs.set(lines.join(), { title: `${place}: notice`, lines });
      }
      for (const { id, label } of partsWith('hasPreview', blocks).filter((button) => !dialogs.has(button.id))) {
        const action = await pages.findAction({ route, id }, signal);
        dialogs.set(id, { title: `${place}: ${label}`, lines: await linesOf(action, pages) });
      }
    }
    return [...dialogs.values()];
  });
}

function checkNames(world, dialogs: readonly Dialog[]): void {
  const findings = dialogs.flatMap(({ title, lines }) => {
    world.history.detail(`${title}: ${lines.join(' | ')}`);
    const text = lines.join(' | ').replace(title.startsWith('approvals') ? IN_PARENTHESES : /^$/, '');
    return Object.entries({ ...INTERNAL_NAMES, ...(!title.startsWith('nodes/') && COMMAND) }).flatMap(
      ([kind, pattern]) => (pattern.test(text) ? `${title} shows the ${kind} ${pattern.exec(text)[0]}: ${text}` : []),
    );
  });
  assert.equal(findings.join('\n'), '');
}

function textOf(dialogs: readonly Dialog[], title: RegExp): string {
  return dialogs.flatMap((dialog) => (title.test(dialog.title) ? dialog.lines : [])).join('\n');
}

export const scenarios: Record<string, Scenario> = {
  async 'no dialog or request shows an internal name'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const [a, b, c] = world.machines;
    await world.must('ui enable');
    await world.must('backup run /srv/backup --on a --every 1d --system-disk');
    await owner.deploy(app);
    await owner.deploy(app, 'exits');

    // A member without an admin's key leaves its requests waiting.
    const key = formatPublicKey(createNodeCrypto().signKey(new Uint8Array(32).fill(7)).publicKey);
    const [{ spec }] = await a.api('services.list', { name: app.name });
    const files = {
      'compose.yaml': `services: {web: {image: '${app.image}', cap_add: [NET_ADMIN], env_file: .env}}`,
      '.env': 'PASSWORD=hunter22',
    };
    const requests = [
      [b, 'ui.add-device', { key, role: 'admin' }],
      [b, 'secrets.revoke', { name: spec.secrets.APP_VALUES }],
      [b, 'status.accept', { code: 'ALERT_RECEIVER_MISSING' }],
      [c, 'services.deploy', { name: 'vault', target: { kind: 'compose', source: { files } } }],
    ];
    for (const [machine, method, input] of requests)
      await inFeature(machine, 'ui', ({ api }) => api.call(method, input));
    await sleep(10_000);

    const dialogs = await readPages(a);
    checkNames(world, dialogs);
    assert.match(textOf(dialogs, /^approvals: Approve/), /passwords of app1[^]*run the app vault/);
    assert.match(textOf(dialogs, /: Make it a remote device/), /the passwords of app1/);
    assert.match(textOf(dialogs, /^apps\/app1\/data: Restore/), /the snapshot of /);
    assert(dialogs.length > 50, `only ${dialogs.length} dialogs`);
  },

  async "a dead node's problem and its plans give the same age of an idle app's data"(world) {
    await Owner.setUp(world, 2, 1);
    const [app] = world.apps;
    const [a, b] = world.machines;
    if (app.holder !== a) await world.must('volume move app1 --to a');
    app.intervalMs = 3_600_000;
    await sleep(300_000);
    void inject(world, 'power-cut', a, 3_600_000);
    await sleep(100_000);

    const dialogs = await readPages(b);
    checkNames(world, dialogs);
    const [age] = /its data from \d seconds? before/.exec(textOf(dialogs, /: notice$/));
    assert.match(textOf(dialogs, /: Go on without a/), new RegExp(`${age} a was last seen`));
  },
};
