/** `provision doctor`: checks that this machine has what provisioning needs. Changes nothing. */
import { join } from 'node:path';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { findAgentImages } from '#provisioner/agents/agent-images.ts';
import { localInterfaces } from '#provisioner/network/local-interfaces.ts';
import { homeFolder } from '#provisioner/os/account.ts';
import { localSystem } from '#provisioner/os/local-system.ts';
import { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import { sessionHere } from '#provisioner/ssh/here.ts';
import { readKnownHosts } from '#provisioner/ssh/host-keys.ts';
import { countAgentKeys } from '#provisioner/ssh/identities.ts';
import { RouteResolver } from '#provisioner/ssh/resolve.ts';

interface Finding {
  readonly subject: string;
  readonly state: 'ok' | 'note' | 'problem';
  readonly text: string;
}

/** Prints all findings, and exits 1 if one would prevent provisioning. */
export async function doctor(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const home = homeFolder(context.env);
  const findings = [
    ...(await network()),
    ...(await agents(invocation.text('agents') ?? null)),
    ...(await sshAgent()),
    ...(await knownHosts(join(home, '.ssh', 'known_hosts'))),
    ...(await clientConfig(context.env)),
    ...(await sponsor()),
  ];
  const paint = context.output.palette;
  const mark = { ok: paint.good('ok     '), note: paint.dim('note   '), problem: paint.bad('problem') };
  context.output.line(
    ...findings.map(
      ({ subject, state, text }) => `${mark[state]}  ${subject === 'sponsor' ? 'mesh' : subject}: ${text}`,
    ),
  );
  context.output.document('doctor', { findings });
  return findings.some((finding) => finding.state === 'problem') ? EXIT.failed : EXIT.ok;
}

async function network(): Promise<readonly Finding[]> {
  const verdicts = await localInterfaces();
  const rows = verdicts.map((verdict): Finding => ({
    subject: `interface ${verdict.name}`,
    state: verdict.used ? 'ok' : 'note',
    text: verdict.text,
  }));
  return verdicts.some((verdict) => verdict.used)
    ? rows
    : [...rows, { subject: 'network', state: 'problem', text: 'no interface is on a LAN; connect this machine first' }];
}

async function agents(folder: string | null): Promise<readonly Finding[]> {
  try {
    const images = findAgentImages(folder);
    if (images.available.length === 0)
      return [
        {
          subject: 'agents',
          state: 'problem',
          text: `none found (${images.where}); name their folder with --agents FOLDER`,
        },
      ];
    return await Promise.all(
      images.available.map(async (arch): Promise<Finding> => {
        const image = await images.describe(arch);
        return {
          subject: `agent for ${arch}`,
          state: 'ok',
          text: `${formatBytes(image.gzipBytes)} compressed, ${formatBytes(image.bytes)}, SHA-256 ${image.sha256.slice(0, 16)}…, ${images.where}`,
        };
      }),
    );
  } catch (error) {
    if (!isFault(error)) throw error;
    return [{ subject: 'agents', state: 'problem', text: error.message }];
  }
}

async function sshAgent(): Promise<readonly Finding[]> {
  const socket = process.env['SSH_AUTH_SOCK'] ?? localSystem.defaultSshAgent;
  if (socket === null)
    return [
      {
        subject: 'ssh agent',
        state: 'note',
        text: 'none (SSH_AUTH_SOCK is not set); key files and passwords are used',
      },
    ];
  const count = await countAgentKeys(socket);
  if (count === null) return [{ subject: 'ssh agent', state: 'note', text: `none answers at ${socket}` }];
  return [
    {
      subject: 'ssh agent',
      state: count > 0 ? 'ok' : 'note',
      text: count > 0 ? `answers with ${count} key${count === 1 ? '' : 's'}` : 'has no keys (add one with ssh-add)',
    },
  ];
}

async function knownHosts(file: string): Promise<readonly Finding[]> {
  try {
    return [
      { subject: 'known hosts', state: 'ok', text: `${file} with ${(await readKnownHosts([file])).length} keys` },
    ];
  } catch (error) {
    if (!isFault(error)) throw error;
    return [{ subject: 'known hosts', state: 'problem', text: error.message }];
  }
}

async function clientConfig(env: NodeJS.ProcessEnv): Promise<readonly Finding[]> {
  try {
    const { openSsh } = await new RouteResolver(env).resolve({ host: 'localhost', user: null, port: null });
    if (openSsh !== undefined)
      return [{ subject: 'ssh configuration', state: 'ok', text: 'read by the installed OpenSSH' }];
    return [
      {
        subject: 'ssh configuration',
        state: 'note',
        text: 'OpenSSH is not installed: ProxyCommand, certificates and security keys are unavailable',
      },
    ];
  } catch (error) {
    if (!isFault(error)) throw error;
    return [{ subject: 'ssh configuration', state: 'problem', text: error.message }];
  }
}

async function sponsor(): Promise<readonly Finding[]> {
  try {
    const found = await Sponsor.at(sessionHere());
    return [{ subject: 'sponsor', state: 'ok', text: `the agent here is a member of ${found.meshName}` }];
  } catch (error) {
    if (!isFault(error)) throw error;
    return [
      {
        subject: 'sponsor',
        state: 'note',
        text: `${error.message}; run \`sudo robonet init NAME\`, or use --via HOST or --found NAME`,
      },
    ];
  }
}
