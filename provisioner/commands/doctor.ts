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

const finding = (subject: string, state: Finding['state'], text: string): Finding => ({ subject, state, text });

function faultAs(subject: string, state: Finding['state'], advice = ''): (error: unknown) => Finding {
  return (error) => {
    if (!isFault(error)) throw error;
    return finding(subject, state, error.message + advice);
  };
}

/** Prints all findings, and exits 1 if one would prevent provisioning. */
export async function doctor(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const home = homeFolder(context.env);
  const findings = [
    await network(),
    await agents(invocation.text('agents') ?? null).catch(faultAs('agents', 'problem')),
    await sshAgent(),
    await knownHosts(join(home, '.ssh', 'known_hosts')).catch(faultAs('known hosts', 'problem')),
    await clientConfig(context.env).catch(faultAs('ssh configuration', 'problem')),
    await sponsor().catch(
      faultAs('sponsor', 'note', '; run `sudo robonet init NAME`, or use --via HOST or --found NAME'),
    ),
  ].flat();
  const paint = context.output.palette;
  const mark = { ok: paint.good('ok     '), note: paint.dim('note   '), problem: paint.bad('problem') };
  context.output.line(
    ...findings.map(
      ({ subject, state, text }) => `${mark[state]}  ${subject === 'sponsor' ? 'mesh' : subject}: ${text}`,
    ),
  );
  context.output.document('doctor', { findings });
  return findings.some(({ state }) => state === 'problem') ? EXIT.failed : EXIT.ok;
}

async function network(): Promise<readonly Finding[]> {
  const verdicts = await localInterfaces();
  const rows = verdicts.map(({ name, used, text }) => finding(`interface ${name}`, used ? 'ok' : 'note', text));
  if (verdicts.some(({ used }) => used)) return rows;
  return [...rows, finding('network', 'problem', 'no interface is on a LAN; connect this machine first')];
}

async function agents(folder: string | null): Promise<readonly Finding[]> {
  const images = findAgentImages(folder);
  if (images.available.length === 0)
    return [finding('agents', 'problem', `none found (${images.where}); name their folder with --agents FOLDER`)];
  return Array.fromAsync(images.available, async (arch) => {
    const { gzipBytes, bytes, sha256 } = await images.describe(arch);
    const sizes = `${formatBytes(gzipBytes)} compressed, ${formatBytes(bytes)}`;
    return finding(`agent for ${arch}`, 'ok', `${sizes}, SHA-256 ${sha256.slice(0, 16)}…, ${images.where}`);
  });
}

async function sshAgent(): Promise<Finding> {
  const socket = process.env['SSH_AUTH_SOCK'] ?? localSystem.defaultSshAgent;
  if (socket === null)
    return finding('ssh agent', 'note', 'none (SSH_AUTH_SOCK is not set); key files and passwords are used');
  const count = await countAgentKeys(socket);
  if (count === null) return finding('ssh agent', 'note', `none answers at ${socket}`);
  if (count === 0) return finding('ssh agent', 'note', 'has no keys (add one with ssh-add)');
  return finding('ssh agent', 'ok', `answers with ${count} key${count === 1 ? '' : 's'}`);
}

async function knownHosts(file: string): Promise<Finding> {
  return finding('known hosts', 'ok', `${file} with ${(await readKnownHosts([file])).length} keys`);
}

async function clientConfig(env: NodeJS.ProcessEnv): Promise<Finding> {
  const { openSsh } = await new RouteResolver(env).resolve({ host: 'localhost', user: null, port: null });
  if (openSsh !== undefined) return finding('ssh configuration', 'ok', 'read by the installed OpenSSH');
  const text = 'OpenSSH is not installed: ProxyCommand, certificates and security keys are unavailable';
  return finding('ssh configuration', 'note', text);
}

async function sponsor(): Promise<Finding> {
  return finding('sponsor', 'ok', `the agent here is a member of ${(await Sponsor.at(sessionHere())).meshName}`);
}
