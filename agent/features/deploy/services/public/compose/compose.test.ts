import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { fieldDiffs } from '#agent/features/deploy/services/public/difference.ts';
import { containerGrants } from '#agent/platform/workloads/container-spec.ts';
import { read, web } from '#test/kit/compose-files.ts';

describe('the model, as docker-compose 5.5 prints it', () => {
  test('has the defaults, and leaves out what no service uses', () => {
    expect(read(`version: '3'\nx-note: $$1\n${web('tty: false', 'x-own: 1')}volumes:\n  unused:\n`).model).toEqual({
      name: 'my_shop',
      'x-note': '$$1',
      networks: { default: { name: 'my_shop_default', ipam: {} } },
      services: { web: { image: 'web', command: null, entrypoint: null, networks: { default: null } } },
    });
  });

  test.each([
    ['010', '8'],
    ['08', '8'],
    ['0x1f', '31'],
    ['1_000', '1000'],
    ['1.50', '1.5'],
    ['1000000.0', '1e+06'],
    ['123456789012345678', '123456789012345678'],
    ['True', 'true'],
    ['yes', 'yes'],
    ['1:30', '1:30'],
    ["'010'", '010'],
    ['2020-01-01', '2020-01-01 00:00:00 +0000 UTC'],
    ['${SET}-$SET-$$SET-$', 'a-a-$$SET-$$'],
    ['${EMPTY-x}${EMPTY:-y}${UNSET-${SET}}${SET:+z}${UNSET+z}', 'yaz'],
    ['"a"#comment', 'a'],
    ['"a\n  b"', 'a b'],
  ])('reads the value %s as %s', (typed, value) => {
    expect(
      read(web('environment:', `  A: ${typed}`), { environment: { SET: 'a', EMPTY: '' } }).model.services.web
        .environment,
    ).toEqual({ A: value });
  });

  test.each([
    ['command', `sh -c 'a "b"' c\\ d ""`, ['sh', '-c', 'a "b"', 'c d', '']],
    ['command', '[\n    a,\n    b\n    ]', ['a', 'b']],
    [
      'ports',
      '["[::1]:53:5353/UDP"]',
      [{ mode: 'ingress', host_ip: '::1', published: '53', target: 5353, protocol: 'udp' }],
    ],
    [
      'volumes',
      '["./a/:/b/:ro"]',
      [{ type: 'bind', source: '/opt/kim/My_Shop/a', target: '/b', read_only: true, bind: {} }],
    ],
    ['volumes', '[~/a:/b]', [{ type: 'bind', source: '/opt/kim/a', target: '/b', bind: {} }]],
    ['devices', '[/dev/a]', [{ source: '/dev/a', target: '/dev/a', permissions: 'rwm' }]],
    ['extra_hosts', '["z:10.0.0.1", "a=[::1]"]', ['a=::1', 'z=10.0.0.1']],
    [
      'healthcheck',
      '{test: a b, interval: 90s, retries: 0}',
      { test: ['CMD-SHELL', 'a b'], interval: '1m30s', retries: 0 },
    ],
    ['mem_limit', '1.5g', '1610612736'],
  ])('expands %s: %s', (key, typed, value) => {
    expect(read(web(`${key}: ${typed}`)).model.services.web[key]).toEqual(value);
  });

  test('applies anchors, extends, includes, the override file and profiles', () => {
    const files = {
      'compose.yaml': `include: [db/db.yaml]\nx-a: &a {user: a, tty: true}\n${web('<<: *a', 'user: b', 'extends: {file: base/b.yaml, service: b}', 'dns: 10.0.0.1')}  tool: {image: t, profiles: [debug]}\n`,
      'base/b.yaml': 'services:\n  b: {volumes: [./x:/x, ./y:/y], environment: [A=1, B=1], command: a b}\n',
      'compose.override.yaml':
        'services:\n  web: {volumes: [./z:/y], environment: {B: 2}, command: c, dns: !reset [], tty: false}\n',
      'db/db.yaml': 'services:\n  db: {image: "db:${TAG}"}\n',
      'db/.env': 'TAG=17',
    };
    const { services } = read(files).model;
    expect(Object.keys(services)).toEqual(['db', 'web']);
    expect(services.db.image).toBe('db:17');
    expect(services.web).toMatchObject({ user: 'b', command: ['c'], environment: { A: '1', B: '2' } });
    expect(services.web.volumes.map(({ source }) => source)).toEqual(['/opt/kim/My_Shop/base/x', '/opt/kim/My_Shop/z']);
    expect([services.web.dns, services.web.tty]).toEqual([undefined, undefined]);
    expect(read(files, { profiles: ['debug'] }).model.services).toHaveProperty('tool');
  });

  const healthy = `${web('depends_on: {db: {condition: service_healthy, required: false}}')}  db: {image: db}\n`;
  test.each([
    ['{db: {restart: true}}', { condition: 'service_healthy', required: false, restart: true }],
    ['[db]', { condition: 'service_started', required: true }],
    ['!override {db: {condition: service_healthy}}', { condition: 'service_healthy', required: true }],
  ])('fills in defaults after it has merged depends_on: %s', (typed, db) => {
    const overridden = { 'compose.yaml': healthy, 'compose.override.yaml': web(`depends_on: ${typed}`) };
    expect(read(overridden).model.services.web.depends_on).toEqual({ db });
    const extended = `${healthy}  other: {extends: web, depends_on: ${typed}}\n`;
    expect(read(extended).model.services.other.depends_on).toEqual({ db });
  });

  test('completes an included project with its own folder and variables', () => {
    const { model, app } = read({
      'compose.yaml': 'include: [cam/c.yaml]\nservices: {web: {build: {}}, second: {extends: cam}}',
      'cam/c.yaml': `services: {cam: {build: {args: {A: b}}, environment: [RATE], secrets: [key]}}
secrets: {key: {environment: KEY}}`,
      'cam/.env': 'RATE=30\nKEY=hunter1',
    });
    const contexts = ['web', 'cam', 'second'].map((name) => model.services[name].build.context);
    expect(contexts).toEqual(['/opt/kim/My_Shop', '/opt/kim/My_Shop/cam', '/opt/kim/My_Shop/cam']);
    expect(Object.fromEntries(app.privateValues)).toMatchObject({ RATE: '30', key: 'hunter1' });
  });

  test('prefers the first of two included projects', () => {
    const files = { 'compose.yaml': 'include: [a.yaml, b.yaml]', 'a.yaml': web('user: a'), 'b.yaml': web('user: b') };
    expect(read(files).model.services.web.user).toBe('a');
  });

  test('applies !reset and !override only where they are written', () => {
    const { model } = read({
      'compose.yaml': `${web('cap_add: [A]', 'user: a')}x-robonet: {on: pi, copies: 3}`,
      'base.yaml': web('cap_add: !override [B]', 'user: !reset null'),
      'compose.override.yaml': `${web('extends: {file: base.yaml, service: web}')}x-robonet: {on: !reset null}`,
    });
    expect(model.services.web).toMatchObject({ cap_add: ['A', 'B'], user: 'a' });
    expect(model['x-robonet']).toEqual({ copies: 3 });
  });

  test('prefers the shell to .env, and environment to env_file', () => {
    const files = {
      'compose.yaml': web('env_file: [a.env, {path: none, required: false}]', 'environment: [A=$A, B, C=own]'),
      '.env': 'A=file\nB=file\n',
      'a.env': '\uFEFF# note\r\nexport C = file\r\nD="$A\\n\\$" # note\r\nE=\'$A\'\r\nF=a#b #c',
    };
    expect(read(files, { environment: { A: 'shell' } }).model.services.web.environment).toEqual({
      A: 'shell',
      B: 'file',
      C: 'own',
      D: 'shell\n$$',
      E: '$$A',
      F: 'a#b',
    });
  });
});

describe('the app', () => {
  test('keeps values from .env, env_file and secrets out of its definition', () => {
    const { app } = read({
      'compose.yaml': `${web('env_file: a.env', 'environment: {URL: "db://${PASSWORD}", PLAIN: p}', 'command: [run, $PASSWORD]', 'secrets: [key]', 'volumes: [./.env:/app/.env:ro]')}secrets:\n  key: {file: key.txt}\n`,
      '.env': 'PASSWORD=hunter1',
      'a.env': 'TOKEN=hunter2',
      'key.txt': 'hunter3',
    });
    expect(JSON.stringify([app.spec, app.uploads, fieldDiffs(undefined, app.spec)])).not.toContain('hunter');
    expect(app.spec.containers.web.environment).toMatchObject({ PLAIN: 'p', URL: { key: 'URL' } });
    expect(Object.fromEntries(app.privateValues)).toEqual({
      URL: 'db://hunter1',
      PASSWORD: 'hunter1',
      TOKEN: 'hunter2',
      argument: 'hunter1',
      key: 'hunter3',
      '.env': 'PASSWORD=hunter1',
    });
  });

  test('makes volumes of writable folders, fills those that hold data, and copies the rest', () => {
    const mounts =
      'volumes: [named:/1, ./new:/2, ./old/db:/3, ./site:/4:ro, ./a.conf:/5:ro, /srv:/6, /anonymous, ./old.db:/8]';
    const { app, warnings } = read({
      'compose.yaml': `${web(mounts)}volumes:\n  named:\n`,
      'old/db/rows': '1',
      'site/index.html': '',
      'a.conf': '',
    });
    expect(app.spec.containers.web.mounts.map(({ type }) => type)).toEqual([
      'volume',
      'volume',
      'volume',
      'files',
      'files',
      'host',
      'volume',
      'volume',
    ]);
    expect(Object.keys(app.spec.volumes)).toEqual([
      'named',
      'dir.new',
      'dir.old.db',
      'anon.web.anonymous',
      expect.stringMatching(/^dir\.old\.db-\w{8}$/),
    ]);
    expect([...app.seeds].map(([volume, { path }]) => [volume, path])).toEqual([
      ['dir.old.db', '/opt/kim/My_Shop/old/db'],
    ]);
    expect(app.uploads.map(({ path }) => path)).toEqual(['/opt/kim/My_Shop/site', '/opt/kim/My_Shop/a.conf']);
    expect(warnings).toEqual([]);
  });

  test('has the ports, names, order and settings of the file', () => {
    const lines = [
      'ports: [8080:80, 8-11:8-11/udp]',
      'links: [db:sql]',
      'depends_on: {db: {condition: service_healthy}}',
      'restart: unless-stopped',
    ];
    const { name, spec } = read(
      `${web(...lines)}  db: {image: db, container_name: pg, healthcheck: {test: ready}}\nx-robonet: {on: pi, needs: [ram>=2G]}\n`,
    ).app;
    expect(name).toBe('my-shop');
    expect(spec).toMatchObject({ on: ['pi'], needs: 'ram>=2G', publish: {} });
    expect(spec.containers).toEqual({
      web: {
        image: 'web',
        aliases: ['my_shop-web-1'],
        restart: 'always',
        dependsOn: { db: 'healthy' },
        ports: [
          { host: 8080, container: 80 },
          { host: 8, container: 8, count: 4, protocol: 'udp' },
        ],
      },
      db: {
        image: 'db',
        restart: 'no',
        aliases: ['pg', 'sql', 'my_shop-db-1'],
        healthCheck: { command: ['/bin/sh', '-c', 'ready'] },
      },
    });
  });

  test.each([
    ['labels: {a: b, c: d}', 'labels is not applied'],
    ['oom_score_adj: 5', 'oom_score_adj is not applied'],
    ['deploy: {placement: {constraints: [a]}}', 'deploy.placement is not applied'],
    ['networks: {default: {priority: 5}}', 'networks.default.priority is not applied'],
    ['environment: {UMASK: 022}', 'UMASK: 022 becomes 18'],
    ['environment: [A=$B]', 'the variable B is not set'],
    ['environment: [PROXIES=172.16.0.0/12]', "if this address means Docker's network"],
    ['command: a && b', "the command ends at '&'"],
    ['volumes: [/var/run/docker.sock:/s]', 'roboNet runs no Docker daemon'],
  ])('warns about %s', (line, text) => {
    expect(read(web(line))).toMatchObject({
      errors: [],
      warnings: [expect.stringContaining(`compose.yaml:4: ${text}`)],
    });
  });

  test.each([
    [web('enviroment: []'), "compose.yaml:4: web has no key 'enviroment'; did you mean environment?"],
    [web('ports: [80:eighty]'), 'compose.yaml:4: expected a port'],
    [web('volumes: [data:/data]'), "compose.yaml:4: 'data' is not declared"],
    [web('depends_on: [web]'), 'compose.yaml:4: the dependencies form a cycle'],
    [web('extends: web'), 'compose.yaml:4: extends: web extends itself'],
    [web('user: ${WHO:?who}'), 'compose.yaml:4: the variable WHO is required (who)'],
    [web('env_file: a.env'), 'compose.yaml:4: cannot read'],
    [web('network_mode: container:vpn'), 'compose.yaml:4: vpn is not part of this app'],
    [`${web()}x-robonet:\n  window: 1s\n`, 'compose.yaml:5: window: expected a window from 2s to 15m'],
    [`${web()}x-robonet:\n  need: gpu\n`, "compose.yaml:5: x-robonet has no key 'need'; did you mean needs?"],
    [
      'services:\n  web:\n    build: https://example.test/web.git\n',
      'compose.yaml:3: a build with a remote context is not supported',
    ],
    [{ 'compose.yaml': web(), '.env': 'A=1\nB="hunter\n' }, '.env:2: the quotation mark is not closed'],
    [
      `a0: &a0 [x]\n${Array.from({ length: 40 }, (_, n) => `a${n + 1}: &a${n + 1} [*a${n}, *a${n}]\n`).join('')}`,
      'the aliases expand to more than',
    ],
  ])('is refused for a mistake (%#)', (files, text) => {
    expect(read(files)).toMatchObject({ app: undefined, errors: [expect.stringContaining(text)] });
  });
});

describe('any file', () => {
  const seed = { seed: 31, numRuns: 300 };
  const words = [
    'a',
    '80',
    '8080:80',
    '1-2:3-4/udp',
    './a:/b:ro',
    '/a',
    '${A:-b}',
    '$$',
    '${',
    '010',
    '1g',
    '5s',
    'host',
    'web',
    'service:web',
    'A=b',
    "'",
    '',
    '__proto__',
  ];
  const keys =
    'command environment ports volumes healthcheck test depends_on networks network_mode ulimits extra_hosts devices tmpfs mem_limit user labels build extends secrets volumes_from source target type constructor'.split(
      ' ',
    );
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(...words, null, true, 0, 1.5),
      fc.array(fc.constantFrom(...words), { maxLength: 2 }),
      fc.array(tie('value'), { maxLength: 2 }),
      fc.dictionary(fc.constantFrom(...keys), tie('value'), { maxKeys: 2 }),
    ),
  }));

  test('gives an app or an error with a line, and its model resolves to itself', async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.constantFrom(...keys), value, { maxKeys: 2 }), (service) => {
        const { model, app, errors } = read(stringify({ services: { web: { image: 'web', ...service } } }));
        expect(app === undefined).toBe(errors.length > 0);
        for (const error of errors) expect(error).toMatch(/:\d+: \S/);
        // Compose gives an empty network_mode no network, and then leaves it out of the model.
        if (app !== undefined && service.network_mode !== '' && !JSON.stringify(service).includes('$$'))
          expect(read(JSON.stringify(model)).model).toEqual(model);
      }),
      { ...seed, numRuns: 1_000 },
    );
  });

  test('passes a quoted value from .env on unchanged', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom(...'a $#"\'\\\n{}=é'.split('')), minLength: 1 }), (text) => {
        const quoted = text.replace(/["\\$]/g, '\\$&');
        expect(
          read({ 'compose.yaml': web('environment: [A=$A]'), '.env': `A="${quoted}"\n` }).app.privateValues.get('A'),
        ).toBe(text);
      }),
      seed,
    );
  });

  test('survives damage to its text', async () => {
    const text = web('command: ["a", \'b\']', 'environment: &e', '  A: ${B:-c}', 'labels: *e', 'ports:', '  - 80:80');
    await fc.assert(
      fc.property(
        fc.nat(text.length),
        fc.nat(3),
        fc.string({ unit: fc.constantFrom(...'"\'[]{}:#*&!<$\n\t -'.split('')), maxLength: 3 }),
        (at, cut, typed) => {
          const { app, errors } = read(text.slice(0, at) + typed + text.slice(at + cut));
          expect(app === undefined).toBe(errors.length > 0);
        },
      ),
      seed,
    );
  });
});

test.each(['x-roboNet', 'x-robnet'])('warns that %s is ignored', (key) => {
  expect(read(`${web()}${key}: {on: pi}\nx-common: 1\n`).warnings).toEqual([
    `compose.yaml:4: ${key} is ignored; did you mean x-robonet?`,
  ]);
});

describe('a global app', () => {
  test('takes its stages from update_config', () => {
    const config = 'parallelism: 0, delay: 1m, monitor: 30s, failure_action: rollback, order: stop-first';
    const { app, warnings } = read(
      `${web(`deploy: {mode: global, update_config: {${config}}}`)}x-robonet: {canary: [a, ring=1]}`,
    );
    expect(warnings).toEqual([]);
    expect(app.spec).toMatchObject({
      mode: 'global',
      canary: 'a,ring=1',
      updateParallelism: 0,
      updateDelayMs: 60_000,
      updateMonitorMs: 30_000,
      updateFailureAction: 'rollback',
    });
  });

  test('needs the mode in every service', () => {
    const { app, warnings } = read(`${web('deploy: {mode: global}')}  db: {image: db}`);
    expect(app.spec.mode).toBeUndefined();
    expect(warnings.join()).toContain('in every service');
  });
});

test("balena's labels and device rules are grants, and the other labels are named", () => {
  const labels = "io.balena.features.dbus: '1', io.resin.features.firmware: true, io.balena.features.sysfs: 0";
  const { app, warnings } = read(
    web(
      'restart: always',
      `labels: {${labels}, io.balena.features.supervisor-api: 1}`,
      "device_cgroup_rules: ['c 188:*  rmw']",
    ),
  );
  expect(containerGrants(app.spec.containers)).toEqual([
    'host path /run/dbus',
    'host path /lib/firmware',
    'all devices that match c 188:* rmw',
  ]);
  expect(warnings).toEqual([
    expect.stringContaining("mounts the node's D-Bus"),
    expect.stringContaining('supervisor-api is not applied'),
  ]);
  expect(read(web("device_cgroup_rules: ['c 1:3 r,a *:* w']")).errors.join()).toContain('expected a rule');
});

describe("a robot's file", () => {
  const file = `services:
  base: {image: a}
  nav: {image: a, depends_on: [base]}
  sim: {image: a, profiles: [desk], network_mode: 'service:nav'}
`;

  test.each([
    [[], ['base', 'nav']],
    [['base'], ['base']],
    [['sim'], ['base', 'nav', 'sim']],
  ])('with the services %j runs %j', (services, names) =>
    expect(Object.keys(read(file, { services }).app.spec.containers)).toEqual(names),
  );

  test("may join another service's IPC and PID namespaces, but not those of a container outside the app", () => {
    const withMapper = (keys) =>
      read(`services: {router: {image: a, container_name: dds}, mapper: {image: a, ${keys}}}`);
    expect(withMapper("ipc: 'service:router', pid: 'container:dds'").app.spec.containers.mapper).toMatchObject({
      sharedNamespaces: { ipc: 'router', pid: 'router' },
    });
    expect(withMapper("ipc: 'container:other'").errors).toEqual([expect.stringContaining('not part of this app')]);
  });

  test('lists its services if a name is unknown', () =>
    expect(read(file, { services: ['nva'] }).errors).toEqual([expect.stringContaining('are base, nav, sim')]));

  test('keeps its cores, device names and required paths, without a warning', () => {
    const source = '/dev/serial/by-path/pci-0000:00:14.0-usb-0:1:1.0-port0';
    const { app, warnings } = read(
      web(
        "cpuset: '0,2-3'",
        `devices: [{source: '${source}', target: /dev/gps, permissions: rw}]`,
        'volumes: [{type: bind, source: /srv/maps, target: /maps, bind: {create_host_path: false}}]',
        'develop: {watch: [{path: ./src, action: sync, target: /src, ignore: [tmp]}]}',
      ),
    );
    expect(warnings).toEqual([]);
    expect(app.spec.containers.web).toMatchObject({
      cpuSet: '0,2-3',
      devices: [{ source }],
      mounts: [{ mustExist: true }],
    });
  });
});
