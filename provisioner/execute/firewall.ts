/** After a failed join, distinguishes a blocked port from a refusal by the mesh. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { portProbeSeconds } from '#provisioner/execute/limits.ts';
import { runScript, type HostRun } from '#provisioner/execute/run.ts';

/**
 * A script that tests a TCP connection to address `$1`, port `$2`. It exits 1 when the connection fails, 124 when it
 * times out, and 127 without bash.
 */
const probeScript = `LC_ALL=C exec timeout ${portProbeSeconds} bash -c ': 3<>"/dev/tcp/$0/$1"' "$1" "$2"`;

/** Throws if the host cannot connect to the agent port of the inviting node. */
export async function checkSponsorPort(run: HostRun): Promise<void> {
  const [peer, address, port] = /^\[?(.+?)\]?:(\d+)$/.exec(run.peers[0] ?? '') ?? [];
  if (run.sponsor === null || peer === undefined || address === undefined || port === undefined) return;
  const { exitCode, stderr } = await runScript(run, probeScript, [address, port]);
  if (exitCode !== 1 && exitCode !== 124) return;
  const reason = /connect: (.+)/.exec(stderr)?.[1] ?? 'no answer';
  const { where } = run.sponsor;
  if (reason === 'Network is unreachable')
    throw new Fault(ERROR_CODE.hostNotAdmitted, `${run.label} has no route to ${where} at ${peer}`, {
      next: "Name a member on the host's own network with --via HOST.",
    });
  throw new Fault(
    ERROR_CODE.hostNotAdmitted,
    `${run.label} cannot connect to the agent on ${where} at ${peer} (${reason}): a firewall or NAT blocks the port`,
    {
      next: `Allow port ${port} in the firewall on ${where} (\`sudo ufw allow ${port}\`, or \`sudo firewall-cmd --permanent --add-port=${port}/tcp --add-port=${port}/udp && sudo firewall-cmd --reload\`) and run again, or name another member with --via HOST.`,
    },
  );
}
