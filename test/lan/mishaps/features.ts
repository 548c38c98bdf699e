/** What the owner of the mishap suite's mesh keeps in each feature, and how a round uses it and reads it back. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Host } from '../lab/host/host.ts';
import { startPacedModel } from '../stage/models.ts';
import { startReceiver } from '../stage/monitoring.ts';
import { APP_USE } from './app.ts';
import { type FeatureUse, PIS, USB_DISK, robonet, sh } from './mesh.ts';

export const SECRET = 'correct horse';
const ON_PIS = PIS.map((name) => `--on ${name}`).join(' ');
const MODEL_PORT = 11434;
const SERVERS_RUN_FOR_MS = 24 * 3_600_000;
const FLOATING_ADDRESS = '10.77.0.250';

const onLaptop =
  (script: string): NonNullable<FeatureUse['setUp']> =>
  ({ laptop }) =>
    sh(laptop, script);
/** Above the size up to which objects live in the index. */
const content = (tag: string): string => Array.from({ length: 3_000 }, (_, line) => `${tag} ${line}\n`).join('');

const WORKFLOW = `name: note
inputs: { tag: none }
triggers: [{ cron: '0 3 * * *' }]
steps:
  first: { run: 'echo \${{ inputs.tag }}', repeatable: true }`;

async function inFolder(work: (folder: string) => Promise<unknown>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'mishaps-'));
  await work(folder).finally(() => rmSync(folder, { recursive: true, force: true }));
}

function store(host: Host, name: string): Promise<void> {
  return inFolder((folder) => {
    writeFileSync(join(folder, 'file'), content(name));
    return robonet(host, ['store', 'put', join(folder, 'file'), name]);
  });
}

function expectStored(host: Host, prefix: string, tags: readonly string[]): Promise<void> {
  return inFolder(async (folder) => {
    await robonet(host, ['store', 'get', prefix, join(folder, prefix)]);
    expect(
      tags
        .map((tag) => `${prefix}/${tag}`)
        .filter((name) => readFileSync(join(folder, name), 'utf8') !== content(name)),
    ).toEqual([]);
  });
}

export const FEATURE_USES: readonly FeatureUse[] = [
  {
    name: 'kv',
    use: (host, tag) => robonet(host, `kv put notes/${tag} ${tag}`),
    read: async (host, tags) =>
      expect((await robonet(host, 'kv list notes/')).split(/\s+/)).toEqual(
        expect.arrayContaining(tags.flatMap((tag) => [`notes/${tag}`, tag])),
      ),
  },
  {
    name: 'store',
    setUp: async ({ laptop, pis: [attic] }) => {
      await sh(laptop, 'seq 5000 | robonet store put - deleted.txt; robonet store rm deleted.txt');
      await sh(attic!, `robonet store disk ${USB_DISK}`);
    },
    use: (host, tag) => store(host, `photos/${tag}`),
    read: async (host, tags) => {
      await expectStored(host, 'photos', tags);
      expect((await robonet(host, 'store versions deleted.txt')).split('\n').length).toBeGreaterThan(2);
    },
  },
  {
    name: 's3',
    setUp: ({ pis }) => Promise.all(pis.map((pi) => robonet(pi, 'store s3'))),
    use: async (host, tag) => {
      if (host.name === 'laptop') return store(host, `albums/${tag}`);
      await host.writeFile('/srv/upload', content(`albums/${tag}`));
      const curl =
        'curl -m 25 -sS --fail-with-body --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY"';
      const keys = await robonet(host, 'store s3 --env');
      return sh(
        host,
        `${keys}\n${curl} -H x-amz-content-sha256:UNSIGNED-PAYLOAD -T upload "$AWS_ENDPOINT_URL/albums/${tag}"`,
      );
    },
    read: (host, tags) => expectStored(host, 'albums', tags),
  },
  {
    // Through the executable, which must also start on a host whose disk fails.
    name: 'tasks',
    use: async (host, tag) =>
      expect(await sh(host, `timeout 25 robonet run --on ${host.name} -- echo ${tag}`)).toBe(tag),
  },
  {
    name: 'services and secrets',
    setUp: onLaptop(`for pi in ${PIS.join(' ')}; do robonet node allow $pi secrets; done
      printf %s '${SECRET}' | robonet secret set token ${ON_PIS}
      robonet service run web ${ON_PIS} --replicas 3 --port 8080 --health / --secret T=token --yes -- sh -c 'echo "$T" > /tmp/index.html; exec busybox httpd -f -p 8080 -h /tmp'`),
    use: async (host) =>
      host.name === 'laptop'
        ? expect(await robonet(host, 'service list')).toContain('3/3')
        : expect(await sh(host, 'curl -m 25 -sSf http://127.0.0.1:8080/')).toBe(SECRET),
  },
  {
    name: 'floating address',
    setUp: onLaptop(`robonet service update web --address ${FLOATING_ADDRESS} --publish-port 81:8080 --yes`),
    use: async (host) =>
      expect(await sh(host, `timeout 20 busybox wget -qO- http://${FLOATING_ADDRESS}:81/`)).toBe(SECRET),
  },
  {
    name: 'config',
    setUp: ({ laptop }) => robonet(laptop, 'config set tasks_per_user 9'),
    use: async (host) => expect(await robonet(host, 'config get tasks_per_user')).toMatch(/\b9\b/),
  },
  {
    name: 'pools',
    setUp: onLaptop(`robonet worker start echo ${ON_PIS} -- echo {}`),
    use: async (host, tag) => expect(await robonet(host, `pool submit echo ${tag} --id ${tag} --wait`)).toBe(tag),
    read: async (host, tags) => expect(await robonet(host, `pool jobs echo ${tags.at(-1)}`)).toContain(tags.at(-1)),
  },
  {
    name: 'workflows',
    setUp: onLaptop(`cat > note.yaml <<'END'\n${WORKFLOW}\nEND\nrobonet workflow apply note.yaml`),
    use: (host, tag) => robonet(host, `workflow run note --input tag=${tag}`),
    read: async (host) => expect(await robonet(host, 'workflow list')).toContain('note'),
  },
  {
    name: 'plugins',
    setUp: onLaptop(`robonet plugin new greet; robonet plugin install ./greet ${ON_PIS}`),
    use: async (host, tag) =>
      expect(
        await robonet(host, `run --no-input ${host.name === 'laptop' ? '' : `--on ${host.name} `}--skill greet ${tag}`),
      ).toContain(tag),
  },
  {
    name: 'monitoring',
    setUp: async ({ laptop }) => {
      const { url } = startReceiver(laptop, { timeoutMs: SERVERS_RUN_FOR_MS });
      await laptop.writeFile(
        '/srv/alerts.yaml',
        `receivers: [{ ntfy: '${url}/home' }]\nrules: [{ name: swapping, when: memory > 99.9, for: 1h }]\n`,
      );
      await sh(laptop, 'robonet alerts apply alerts.yaml');
    },
    use: async (host) => {
      await robonet(host, 'alerts test');
      await robonet(host, `metrics ${host.name} --since 10m`);
      await robonet(host, `logs --on ${host.name} --since 10m`);
      expect(await robonet(host, 'alerts rules')).toContain('swapping');
    },
  },
  {
    name: 'backups',
    setUp: async ({ laptop, pis }) => {
      await sh(pis[2]!, `mkdir ${USB_DISK}/backup`);
      await robonet(laptop, `backup run ${USB_DISK}/backup --on shed --every 1d`);
    },
    use: async (host) => expect(await robonet(host, 'backup list')).toContain('shed'),
  },
  {
    name: 'forge',
    setUp: async ({ laptop }) => {
      await startPacedModel(laptop, MODEL_PORT, { text: 'You said: {prompt}', msPerToken: 1 }, SERVERS_RUN_FOR_MS);
      await robonet(laptop, `forge add localhost:${MODEL_PORT} --on laptop`);
    },
    use: async (host, tag) => expect(await robonet(host, `forge ask ${tag}`)).toContain(tag),
  },
  {
    name: 'sentences and voice',
    use: async (host) => {
      expect(await robonet(host, ['do', `how much memory is free on ${host.name}`])).toContain(host.name);
      await robonet(host, 'voice audit');
    },
  },
  APP_USE,
];
