/**
 * Describes steps as sentences and as shell commands that a person could type, for `--dry-run`. The text is only shown,
 * never executed.
 */
import { PODMAN_PACKAGES } from '#core/node/install-podman.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { quoteArgv } from '#core/terminal/quoting.ts';
import { executablePath, manifestPath, stagingPrefix } from '#provisioner/target/paths.ts';
import { archiveOf, type Step } from './step.ts';
import { classScript, HOST_SETTINGS } from './host-settings.ts';

/** Describes a step in one imperative line, with its sizes and counts. */
export function describeStep(step: Step): string {
  switch (step.kind) {
    case 'clear-leftovers':
      return `remove what an interrupted run left behind (${step.paths.length} folder${step.paths.length === 1 ? '' : 's'})`;
    case 'set-class':
      return `set the class ${step.nodeClass} in /etc/robonet/config.yaml`;
    case 'install-podman':
      return 'install Podman with apt; --undo leaves it installed';
    case 'configure-host':
      return `${step.settings.map((name) => HOST_SETTINGS[name].change).join('; ')}; --undo leaves that`;
    case 'open-staging':
      return `create a private staging folder ${stagingPrefix}…, removed automatically if the connection is lost`;
    case 'push-agent':
      return `upload the agent for ${step.image.arch}: ${formatBytes(archiveOf(step.image).bytes)} compressed, ${formatBytes(step.image.bytes)} installed`;
    case 'verify-agent':
      return `verify the upload against SHA-256 ${step.image.sha256.slice(0, 16)}…`;
    case 'write-manifest':
      return `record the new paths in ${manifestPath} (${step.manifest.created.length} paths), for --undo`;
    case 'install-executable':
      return `move the agent to ${executablePath} atomically`;
    case 'install-service':
      return 'install and start the service robonet, create /etc/robonet, add the login user to the group robonet';
    case 'upgrade-agent':
      return 'replace the agent and wait until it has rejoined its mesh';
    case 'make-invitation':
      return `create a single-use invitation labelled "${step.label}"`;
    case 'join-mesh':
      return 'join the mesh, passing the invitation on standard input';
    case 'found-mesh':
      return `create the mesh "${step.name}"`;
    case 'confirm-membership':
      return 'check that the host and the inviting member show the same fingerprint';
    case 'escrow-next-key':
      return `move its next key into escrow in ${step.folder} and delete it from the host`;
    case 'close-staging':
      return 'remove the staging folder';
  }
}

/** How the step is rolled back; null if it needs no rollback. */
export function describeUndo(step: Step): string | null {
  switch (step.kind) {
    case 'open-staging':
      return 'remove the staging folder';
    case 'write-manifest':
      return `remove ${manifestPath}`;
    case 'install-executable':
      return `remove ${executablePath} (or restore the previous one)`;
    case 'install-service':
      return 'stop and remove the service and its files';
    case 'make-invitation':
      return 'revoke the invitation';
    case 'join-mesh':
    case 'found-mesh':
      return 'leave the mesh';
    case 'clear-leftovers':
    case 'configure-host':
    case 'set-class':
    case 'install-podman':
    case 'push-agent':
    case 'verify-agent':
    case 'upgrade-agent':
    case 'confirm-membership':
    case 'escrow-next-key':
    case 'close-staging':
      return null;
  }
}

/**
 * Returns shell commands that are equivalent to a step. `$staging` stands for the folder that the open-staging step
 * creates.
 */
export function shellLines(step: Step, host: string): readonly string[] {
  const there = (...argv: string[]): string => `ssh ${host} sudo ${quoteArgv(argv)}`;
  switch (step.kind) {
    case 'clear-leftovers':
      return step.paths.map((path) => there('rm', '-rf', path));
    case 'set-class':
      return [`ssh ${host} sudo sh <<'END'\n${classScript(step.nodeClass)}\nEND`];
    case 'install-podman':
      return [there('apt-get', 'update'), there('apt-get', 'install', '--no-install-recommends', ...PODMAN_PACKAGES)];
    case 'configure-host':
      return step.settings.map((name) => `ssh ${host} sudo sh <<'END'\n${HOST_SETTINGS[name].script}\nEND`);
    case 'open-staging':
      return [`staging=$(ssh ${host} sudo mktemp -d ${stagingPrefix}XXXXXXXX)`];
    case 'push-agent':
      return [
        `ssh ${host} "${archiveOf(step.image).tool} -dc | sudo tee $staging/agent >/dev/null" < ${archiveOf(step.image).name}`,
      ];
    case 'verify-agent':
      return [`ssh ${host} "echo '${step.image.sha256}  $staging/agent' | sudo sha256sum -c"`];
    case 'write-manifest':
      return [`ssh ${host} sudo tee ${manifestPath} < provisioned.json`];
    case 'install-executable':
      return [`ssh ${host} "sudo chmod 755 $staging/agent && sudo mv $staging/agent ${executablePath}"`];
    case 'install-service':
      return [there(executablePath, 'agent', 'install')];
    case 'upgrade-agent':
      return [`ssh ${host} "sudo chmod 755 $staging/agent && sudo $staging/agent update --self"`];
    case 'make-invitation':
      return [`robonet invite --uses 1 --expires 1h --label ${quoteArgv([step.label])} > token`];
    case 'join-mesh':
      return [`${there(executablePath, 'join', '--token-file', '-')} < token`];
    case 'found-mesh':
      return [there(executablePath, 'init', step.name)];
    case 'confirm-membership':
      return [there(executablePath, 'identity', 'show'), 'robonet nodes'];
    case 'escrow-next-key':
      return [
        `(umask 077; ${there(executablePath, 'identity', 'export-next', '-', '--json')} > ${quoteArgv([`${step.folder}/next-key.json`])})`,
        there(executablePath, 'identity', 'forget-next', 'DIGEST', '--escrowed'),
      ];
    case 'close-staging':
      return [`ssh ${host} sudo rm -rf $staging`];
  }
}
