/** One round, inside the lab: `inside.ts NOMAD`. Both systems run on the same three hosts and meet the same power cut. */
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const PORTS = { robonet: '8080', nomad: '8081' };
const programs = { robonet: robonetProgram(), nomad: process.argv[2] ?? '', busybox: '/bin/busybox' };
const httpd = (port: string): string[] => ['httpd', '-f', '-p', port, '-h', '/etc'];

const lab = await Lab.up();
const addHost = (name: string): Promise<Host> => lab.addHost({ name, programs, logFiles: ['/tmp/nomad.log'] });
const server = await addHost('server');
const one = await addHost('one');
const two = await addHost('two');
try {
  for (const host of lab.hosts) await startNomad(host);
  await found(server);
  await adopt(server, [one, two]);
  await waitForMembers(server, ['server', 'one', 'two']);
  const options = ['--on', 'one', '--on', 'two', '--port', PORTS.robonet];
  const placed = await server.check([
    'robonet',
    'service',
    'run',
    'web',
    ...options,
    '--',
    'busybox',
    ...httpd(PORTS.robonet),
  ]);
  const [victim, survivor] = placed.includes('on one') ? [one, two] : [two, one];
  await until(
    `[ $(busybox wget -qO- http://127.0.0.1:4646/v1/nodes | grep -o '"Status":"ready"' | wc -l) = 2 ]`,
    30_000,
  );
  await server.check(['nomad', 'job', 'run', '-detach', '-'], { stdin: jobFor(victim) });
  await until(fetchFrom(victim, PORTS.nomad), 30_000);
  await until(`busybox wget -qO- http://127.0.0.1:4646/v1/job/web/deployment | grep '"Status":"successful"'`);

  const cutAt = performance.now();
  await victim.powerCut();
  const recovery = (port: string): Promise<number> =>
    until(fetchFrom(survivor, port)).then(() => performance.now() - cutAt);
  const [robonetMs, nomadMs] = await Promise.all([recovery(PORTS.robonet), recovery(PORTS.nomad)]);
  process.stdout.write(`${JSON.stringify({ robonetMs, nomadMs })}\n`);
} finally {
  await lab.down();
}

function fetchFrom({ address }: Host, port: string): string {
  return `busybox wget -qO- http://${address}:${port}/os-release`;
}

async function until(script: string, withinMs = 180_000): Promise<void> {
  await waitFor(script, { withinMs, everyMs: 250, evidence: () => lab.evidence() }, () =>
    server.check(['sh', '-c', script]).then(() => true),
  );
}

/** Starts Nomad on a host with its default timing. Update checks, cloud metadata probes and Consul are off. */
async function startNomad(host: Host): Promise<void> {
  const config = `data_dir = "/tmp/nomad"
name = "${host.name}"
disable_update_check = true
advertise {
  http = "${host.address}"
  rpc = "${host.address}"
  serf = "${host.address}"
}
server {
  enabled = ${String(host === server)}
  bootstrap_expect = 1
}
client {
  enabled = ${String(host !== server)}
  servers = ["${server.address}"]
  network_interface = "lo"
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
    "driver.allowlist" = "raw_exec"
  }
}
plugin "raw_exec" {
  config { enabled = true }
}
consul {
  auto_advertise = false
  server_auto_join = false
  client_auto_join = false
}
`;
  await host.writeFile('/etc/nomad.hcl', config);
  await host.check(['sh', '-c', 'setsid nomad agent -config=/etc/nomad.hcl </dev/null >/tmp/nomad.log 2>&1 &'], {
    user: 'guest',
  });
}

function jobFor({ name }: Host): string {
  return `job "web" {
  affinity {
    attribute = "\${node.unique.name}"
    value = "${name}"
    weight = 100
  }
  group "web" {
    task "httpd" {
      driver = "raw_exec"
      config {
        command = "/usr/local/bin/busybox"
        args = ${JSON.stringify(httpd(PORTS.nomad))}
      }
    }
  }
}
`;
}
