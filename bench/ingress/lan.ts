/** The LAN of the ingress benchmarks: three voters, a client with avahi, and two replicas of nginx under a name and a floating address. */
import { copyFile } from 'node:fs/promises';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetOk, statusOf } from '#test/lan/stage/documents.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

export const FLOATING = '10.77.0.200';
export const REPLICA_PORT = '8080';

const NGINX = `daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off; keepalive_requests 1000000;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  server { listen ${REPLICA_PORT}; return 200 "${'x'.repeat(1_024)}"; }
}
`;

export interface IngressLan {
  readonly lab: Lab;
  readonly nodes: readonly [Host, Host, Host];
  readonly client: Host;
  readonly until: <Value>(what: string, look: () => Promise<Value | undefined | false>) => Promise<Value>;
  /** Waits until a node has the floating address, and returns that node. */
  readonly holder: () => Promise<Host>;
  /** Returns the nodes that run the two replicas, or undefined unless `node` sees both as healthy. */
  readonly replicasSeenBy: (node: Host) => Promise<readonly Host[] | undefined>;
  /**
   * Waits until every node sees the other nodes and two replicas are healthy. Returns the nodes that run the replicas.
   */
  readonly settled: () => Promise<readonly Host[]>;
}

export async function startLan(programs: Readonly<Record<string, string>> = {}): Promise<IngressLan> {
  const lab = await Lab.up();
  const add = (name: string): Promise<Host> =>
    lab.addHost({
      name,
      kind: 'full',
      programs: { nginx: '/usr/sbin/nginx', node: process.execPath, ...programs },
    });
  const [a, b, c, client] = await Promise.all([add('a'), add('b'), add('c'), add('client')]);
  const nodes = [a, b, c] as const;
  const until: IngressLan['until'] = async (what, look) =>
    (await waitFor(what, { withinMs: 90_000, everyMs: 500, evidence: () => lab.evidence() }, look)).value;
  const holder = (): Promise<Host> =>
    until('a node has the floating address', async () => {
      for (const node of nodes) if ((await node.check(['ip', '-4', 'address'])).includes(FLOATING)) return node;
      return undefined;
    });
  const replicasSeenBy: IngressLan['replicasSeenBy'] = async (node) => {
    const { services } = await robonetOk<{ services: { replicas: { node: string; state: string }[] }[] }>(node, [
      'service',
      'list',
    ]);
    const healthy = nodes.filter(({ name }) =>
      services[0]?.replicas.some((replica) => replica.node === name && replica.state === 'healthy'),
    );
    return healthy.length === 2 ? healthy : undefined;
  };
  const settled = async (): Promise<readonly Host[]> => {
    for (const node of nodes) {
      await waitForMembers(node, ['a', 'b', 'c']);
      await until(`${node.name} forwards`, () =>
        client.check(['curl', '-fsS', '-m', '2', '-H', 'Host: web.local', node.address]),
      );
    }
    await until('the mesh has three voters', async () => (await statusOf(a)).nodes.every(({ voter }) => voter));
    return until('two replicas are healthy', () => replicasSeenBy(a));
  };

  // Copy the executable, because an update could not replace a program that the lab shares with the host.
  for (const node of nodes) await copyFile(robonetProgram(), node.path('/usr/local/bin/robonet'));
  await found(a);
  await adopt(a, [b, c]);
  await waitForMembers(a, ['a', 'b', 'c']);
  for (const { name } of [b, c])
    await a.check(['sh', '-ec', `robonet node verify ${name}; robonet voters add ${name}`]);
  for (const node of nodes) await node.writeFile('/etc/web.conf', NGINX);
  const nginx = ['nginx', '-e', 'stderr', '-p', '.', '-c', '/etc/web.conf'];
  await a.check([
    'robonet',
    'service',
    'run',
    'web',
    '--replicas',
    '2',
    '--port',
    REPLICA_PORT,
    '--publish',
    '--address',
    FLOATING,
    '--',
    ...nginx,
  ]);
  await holder();
  return { lab, nodes, client, until, holder, replicasSeenBy, settled };
}
