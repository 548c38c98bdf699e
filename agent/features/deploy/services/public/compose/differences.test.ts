import { describe, expect, test } from 'vitest';
import {
  effectiveContainers,
  PRIVATE_VALUES,
  secretValuesOf,
} from '#agent/features/deploy/services/public/containers.ts';
import { isolated } from '#agent/features/deploy/services/records/saved-service.ts';
import { Findings } from '#agent/lib/compose/field.ts';
import { isRepeated } from '#agent/lib/compose/warnings.ts';
import { mountsOf } from '#agent/platform/workloads/container-mounts.ts';
import { containerGrants } from '#agent/platform/workloads/container-spec.ts';
import { read, web } from '#test/kit/compose-files.ts';

const JOB_LABEL = "labels: {ofelia.job-exec.dump.schedule: '@daily'}";

test.each([
  ['cpu_quota: 50000', { cpus: 0.5 }],
  ['memswap_limit: -1', { memoryWithSwapBytes: -1 }],
  ['domainname: home.test', { domainName: 'home.test' }],
  ['logging: {driver: none}', { discardsOutput: true }],
  [
    "extra_hosts: ['a:10.0.0.1', 'a:::1', 'b:172.17.0.1']",
    { extraHosts: { a: ['10.0.0.1', '::1'], b: 'host-gateway' } },
  ],
  ["security_opt: ['systempaths=unconfined', 'label:type:x']", { unconfined: ['systempaths'] }],
  ['volumes: [{type: volume, source: v, target: /v, volume: {subpath: a/b}}]', { mounts: [{ subpath: 'a/b' }] }],
  ["secrets: [{source: s, uid: '70', mode: 0400}]", { mounts: [{ uid: 70, mode: 0o400 }] }],
])('%s is applied', (line, container) => {
  const file = `${web(line)}volumes: {v: }\nsecrets: {s: {environment: S}}`;
  const { app, warnings } = read(file, { environment: { S: 's' } });
  expect(warnings).toEqual([]);
  expect(app.spec.containers.web).toMatchObject(container);
});

test.each([
  ['gpus: all', 'gpus is not supported'],
  ['runtime: runsc', 'runtime is not supported'],
  ["mac_address: '02:00:00:00:00:01'", 'mac_address is not supported'],
  ['stop_grace_period: 1h', 'at most 10m'],
  ['security_opt: [seccomp=strict.json]', 'security profile'],
  ['logging: {driver: syslog}', 'the log driver syslog'],
  ["tmpfs: ['/t:ro']", 'tmpfs options ro'],
  ['labels: [traefik.enable=true]', 'no client would reach'],
  [`${JOB_LABEL}\n  cron: {image: c, volumes: ['/run/docker.sock:/s']}`, 'nothing would act on the label'],
  ['networks: {default: {ipv4_address: 10.89.0.2}}', '10.89.0.0/16 are reserved'],
  ['networks: {default: {link_local_ips: [169.254.0.2]}}', 'link_local_ips is not supported'],
  ['scale: 2\n    ports: [8080:80]', 'only one container can have a port'],
  ['scale: 1000000000', 'at most 32 containers'],
])('%s is refused, unless an earlier release has deployed it', (line, text) => {
  expect(read(web(line))).toMatchObject({ app: undefined, errors: [expect.stringContaining(text)] });
  expect(read(web(line), {}, { findings: new Findings({ isStored: true }) }).app).toBeDefined();
});

test("a job's label that no container of the project could read causes a warning at every deployment", () => {
  const findings = new Findings();
  expect(read(web(JOB_LABEL), {}, { findings }).app).toBeDefined();
  expect(findings.warnings.filter(isRepeated)).toMatchObject([{ kind: 'unreadJobLabel' }]);
});

test('only mistakes are repeated for a deployed app', () => {
  const findings = new Findings();
  read(web('labels: [traefik.enable=true]', 'ports: [8080:80]', 'oom_score_adj: 5', 'user: $WHO'), {}, { findings });
  expect(findings.warnings).toHaveLength(4);
  expect(findings.warnings.filter(isRepeated)).toMatchObject([{ kind: 'unsetVariable' }]);
});

test('replicas share the name of their service, and have their own anonymous volumes', () => {
  const { containers } = read(
    `name: shop\n${web('deploy: {replicas: 2}', 'volumes: [/cache]')}  proxy: {image: p, depends_on: [web]}`,
  ).app.spec;
  expect(containers['web-2']).toMatchObject({ image: 'web', aliases: ['web', 'shop-web-2'] });
  expect(containers['web-2'].mounts[0].source).not.toBe(containers.web.mounts[0].source);
  expect(containers.proxy.dependsOn).toEqual({ web: 'started', 'web-2': 'started' });
});

test('a mounted folder shows an inner folder that has a volume of its own', () => {
  const file = `${web('volumes: [./all/db:/db]')}  backup: {image: b, volumes: ['./all:/all:ro']}`;
  const { app } = read({ 'compose.yaml': file, 'all/db/rows': '' }, {}, { existing: ['dir.all.db'] });
  expect(app.spec.containers.backup.mounts).toContainEqual(
    expect.objectContaining({ source: 'dir.all.db', target: '/all/db', readOnly: true }),
  );
});

test('an app whose volume gets .env has private values, which protect it', () => {
  const { app } = read({ 'compose.yaml': web('volumes: [.:/app]'), '.env': 'KEY=hunter1' });
  expect([...app.privateValues.values()]).toEqual(['KEY=hunter1']);
  const deployed = { ...app.spec, secrets: { [PRIVATE_VALUES]: 'app.my-shop.0' } };
  expect(effectiveContainers(deployed).web.environment).toEqual({});
});

describe('a network share', () => {
  const withShare = (options) =>
    read(`${web('volumes: [media:/media]')}volumes:\n  media: {driver_opts: {${options}}}`);
  const callOf = (mount, secrets = {}) => {
    const container = { name: 'web', spec: { mounts: [mount] }, image: { digest: 'sha256:a', volumes: [] } };
    const [{ steps, files }] = mountsOf({ name: 'shop', secrets }, container, '/run/shop');
    return { command: steps[0].replaceAll("'", ''), data: Buffer.from(files[0].content, 'base64').toString() };
  };

  test('on NFS needs a grant, and is no volume of the mesh', () => {
    const { spec } = withShare("type: nfs, o: 'addr=10.0.0.9,nfsvers=4,soft', device: ':/my films'").app;
    expect(containerGrants(spec.containers)).toEqual(['network share 10.0.0.9:/my films']);
    expect(spec.volumes).toBeUndefined();
    expect(callOf(spec.containers.web.mounts[0])).toEqual({
      command: expect.stringMatching(/ 10\.0\.0\.9:\/my films nfs 0$/),
      data: 'nfsvers=4,soft',
    });
  });

  test('on CIFS keeps its password out of the definition', () => {
    const { spec, privateValues } = withShare("type: cifs, o: 'user=kim,password=hunter1', device: //nas/media").app;
    expect(JSON.stringify(spec)).not.toContain('hunter1');
    const [{ secret }] = secretValuesOf(spec);
    const secrets = { [secret]: JSON.stringify(Object.fromEntries(privateValues)) };
    const { command, data } = callOf(spec.containers.web.mounts[0], secrets);
    expect(data).toBe('user=kim,password=hunter1');
    expect(command).not.toContain('hunter1');
  });

  test.each([
    ['user=kim,password=a"b c\\040', 0, 'user=kim,password=a"b c\\040'],
    ['password=a,,b,ro,noatime,vers=3.0', 1025, 'password=a,,b,vers=3.0'],
    ['ro,rw,defaults,_netdev,nofail,user,guest', 0, 'guest'],
  ])('with the options %s gives the kernel the flags %i and the rest unchanged', (options, flags, data) => {
    const mount = { type: 'share', fileSystem: 'cifs', server: 'nas', source: '/scans', options, target: '/media' };
    expect(callOf(mount)).toEqual({ command: expect.stringMatching(` cifs ${flags}$`), data });
  });

  test.each(['move', 'X-mount.subdir=a', 'addr=10.0.0.1', 'ro,bind', 'unc=//other/c'])(
    'with the option %s, which would change what was approved, is not mounted',
    (options) => {
      const mount = { type: 'share', fileSystem: 'cifs', server: 'etc', source: '/ssh', options, target: '/media' };
      expect(() => callOf(mount)).toThrow('cannot have the option');
    },
  );

  test("is out of reach of a drill's copy", () => {
    const { spec } = withShare("type: nfs, device: 'nas:/films'").app;
    expect(isolated(spec, []).containers.web.mounts).toEqual([{ type: 'tmpfs', target: '/media' }]);
  });

  test('without a server is refused', () =>
    expect(withShare("type: nfs, device: ':/films'").errors).toEqual([expect.stringContaining('needs a server')]));
});
