/** What the owner of the mishap suite's mesh keeps in each feature, and how a round uses it and reads it back. */
import { expect } from 'vitest';
import type { Host } from '../lab/host/host.ts';
import { type Mesh, PIS, USB_DISK, sh } from './mesh.ts';

export const SECRET = 'correct horse';
const ON_PIS = PIS.map((name) => `--on ${name}`).join(' ');

export interface FeatureUse {
  readonly name: string;
  /** Runs once, on the laptop. */
  readonly setUp?: (mesh: Mesh) => Promise<unknown>;
  /** Uses the feature from `host`. If it returns, the mesh has acknowledged the write of `tag`. */
  readonly use: (host: Host, tag: string, run: (script: string) => Promise<string>) => Promise<unknown>;
  /** Throws unless the acknowledged `tags` can be read from `host`. */
  readonly read?: (host: Host, tags: readonly string[]) => Promise<unknown>;
}

const onLaptop = (script: string) => (mesh: Mesh) => sh(mesh.laptop, script);
/** Above the size up to which objects live in the index. */
const content = (tag: string): string => `seq -f '${tag} %g' 3000`;
const lines = (text: string): string[] => text.split('\n');

const WORKFLOW = `name: note
inputs: { tag: none }
triggers: [{ cron: '0 3 * * *' }]
steps:
  first: { run: 'echo \${{ inputs.tag }}', repeatable: true }`;

export const FEATURE_USES: readonly FeatureUse[] = [
  {
    name: 'kv',
    use: (_host, tag, run) => run(`robonet kv put notes/${tag} ${tag}`),
    read: async (host, tags) =>
      expect((await sh(host, 'robonet kv list notes/')).split(/\s+/)).toEqual(expect.arrayContaining(tags.flatMap((tag) => [`notes/${tag}`, tag]))),
  },
  {
    name: 'store',
    setUp: async ({ laptop, pis: [attic] }) => {
      await sh(laptop, `${content('old')} | robonet store put - deleted.txt; robonet store rm deleted.txt`);
      await sh(attic!, `robonet store disk ${USB_DISK}`);
    },
    use: (_host, tag, run) => run(`${content(tag)} | robonet store put - photos/${tag}`),
    read: (host, tags) =>
      sh(
        host,
        `rm -rf /tmp/photos; robonet store get photos /tmp/photos; ${tags.map((tag) => `${content(tag)} | cmp - /tmp/photos/${tag}`).join('; ')}
         [ "$(robonet store versions deleted.txt | wc -l)" -gt 2 ]`,
      ),
  },
  {
    name: 's3',
    setUp: ({ pis }) => Promise.all(pis.map((pi) => sh(pi, 'robonet store s3'))),
    use: async (host, tag, run) => {
      if (host.name === 'laptop') return run(`${content(tag)} | robonet store put - albums/${tag}`);
      const curl = 'curl -sS --fail-with-body --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY"';
      const put = `${curl} -H x-amz-content-sha256:UNSIGNED-PAYLOAD -T /tmp/upload "$AWS_ENDPOINT_URL/albums/${tag}"`;
      return run(`keys=$(robonet store s3 --env); eval "$keys"; ${content(tag)} > /tmp/upload; ${put}`);
    },
    read: (host, tags) => sh(host, `robonet store get albums/${tags.at(-1)} - | cmp - <(${content(tags.at(-1)!)})`),
  },
  {
    name: 'tasks',
    use: async (host, tag, run) => expect(await run(`robonet run --on ${host.name} -- echo ${tag}`)).toBe(tag),
  },
  {
    name: 'services and secrets',
    setUp: onLaptop(`for pi in ${PIS.join(' ')}; do robonet node allow $pi secrets; done
      printf %s '${SECRET}' | robonet secret set token ${ON_PIS}
      robonet service run web ${ON_PIS} --replicas 3 --port 8080 --health / --secret T=token --yes -- sh -c 'echo "$T" > /tmp/index.html; exec busybox httpd -f -p 8080 -h /tmp'`),
    use: async (host, _tag, run) =>
      host.name === 'laptop' ? run('robonet service list | grep 3/3') : expect(await run('curl -sSf http://127.0.0.1:8080/')).toBe(SECRET),
  },
  {
    name: 'config',
    setUp: onLaptop('robonet config set tasks_per_user 9'),
    use: (_host, _tag, run) => run(`robonet config get tasks_per_user | grep -w 9`),
  },
  {
    name: 'pools',
    setUp: onLaptop(`robonet worker start echo ${ON_PIS} -- echo {}`),
    use: async (_host, tag, run) => expect(await run(`robonet pool submit echo ${tag} --id ${tag} --wait`)).toBe(tag),
    read: async (host, tags) => expect(await sh(host, `robonet pool jobs echo ${tags.at(-1)}`)).toContain(tags.at(-1)),
  },
  {
    name: 'workflows',
    setUp: onLaptop(`cat > note.yaml <<'END'\n${WORKFLOW}\nEND\nrobonet workflow apply note.yaml`),
    use: (_host, tag, run) => run(`robonet workflow run note --input tag=${tag}`),
    read: async (host) => expect(await sh(host, 'robonet workflow list')).toContain('note'),
  },
  {
    name: 'plugins',
    setUp: onLaptop(`robonet plugin new greet; robonet plugin install ./greet ${ON_PIS}`),
    use: async (host, tag, run) => expect(await run(`robonet run ${host.name === 'laptop' ? '' : `--on ${host.name}`} --skill greet ${tag}`)).toContain(tag),
  },
  {
    name: 'monitoring',
    setUp: onLaptop(`printf 'rules:\\n  - { name: swapping, when: memory > 99.9, for: 1h }\\n' > alerts.yaml; robonet alerts apply alerts.yaml`),
    use: async (host, _tag, run) =>
      expect(lines(await run(`robonet metrics ${host.name} --since 10m; robonet logs --on ${host.name} --since 10m; robonet alerts rules`))).toContainEqual(
        expect.stringContaining('swapping'),
      ),
  },
  {
    name: 'backups',
    setUp: async ({ laptop, pis }) => {
      await sh(pis[2]!, `mkdir ${USB_DISK}/backup`);
      await sh(laptop, `robonet store backup ${USB_DISK}/backup --on shed --every 1d`);
    },
    use: (_host, _tag, run) => run('robonet store backups | grep shed'),
  },
  {
    name: 'sentences',
    use: async (host, _tag, run) => expect(await run(`robonet do "how much memory is free on ${host.name}"`)).toContain(host.name),
  },
];
