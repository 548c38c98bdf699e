/** Replaces the operating system for this whole process. Call it before the agent's modules are loaded. */
import childProcess from 'node:child_process';
import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import os from 'node:os';
import { installAsyncFiles } from './async-files.ts';
import { installFacts } from './facts.ts';
import { installFiles, SHARED_FOLDER } from './files.ts';
import { Network } from './network.ts';
import { currentProcess, systemError } from './processes.ts';
import { installRandom } from './random.ts';
import { installSockets } from './sockets.ts';
import { installTime } from './time.ts';

/** Calls that would have reached the real machine. Each needs a port. */
export const refusedCalls: string[] = [];

function refuse(module: object, names: string): void {
  for (const name of names.split(' '))
    module[name] = (subject: unknown) => {
      const error = systemError('ENOENT', `${name} ${JSON.stringify(subject)}`);
      refusedCalls.push(error.stack ?? name);
      throw error;
    };
}

function networkInterfaces(): ReturnType<typeof os.networkInterfaces> {
  const { address } = currentProcess().host;
  const mac = `02:00:00:00:00:${address.slice(-2)}`;
  return { eth0: [{ address, mac, netmask: '255.255.255.0', cidr: `${address}/24`, family: 'IPv4', internal: false }] };
}

export function installOperatingSystem(): void {
  installTime();
  installRandom();
  installFiles();
  installFacts();
  installAsyncFiles();
  installSockets();
  refuse(childProcess, 'spawn spawnSync exec execSync execFile execFileSync fork');
  refuse(process, 'kill');
  refuse(net.Socket.prototype, 'connect');
  refuse(dns, 'lookup');
  refuse(dns.promises, 'lookup');
  const { lookup } = dns.promises;
  dns.promises.lookup = async (host) => {
    const address = Network.current.sites.names.get(host) ?? host;
    return net.isIPv4(address) ? [{ address, family: 4 }] : lookup(host);
  };
  Object.assign(os, {
    networkInterfaces,
    hostname: () => currentProcess().host.name,
    homedir: () => SHARED_FOLDER,
    tmpdir: () => '/tmp',
    userInfo: () => ({ username: 'owner', homedir: SHARED_FOLDER }),
    release: () => '6.12.0',
    loadavg: () => [0.1, 0.1, 0.1],
    availableParallelism: () => 4,
    totalmem: () => 4e9,
    freemem: () => 3e9,
  });
  process.cpuUsage = () => ({ user: 0, system: 0 });
  process.memoryUsage.rss = () => 8e7;
  Object.defineProperty(process, 'pid', { value: 500 });
  syncBuiltinESMExports();
}
