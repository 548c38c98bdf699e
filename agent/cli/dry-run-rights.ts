/** Makes a dry run fail for an operator whose role would fail the real command, even if the dry run itself only reads. */
import type { ApiMethod } from '#agent/platform/contract/contract.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import { clientFor } from './connection.ts';

/** By method, the commands that cannot succeed without it. The test lists the other dry runs, and fails for a command in neither list. */
export const COMMANDS_BY_METHOD: Readonly<Partial<Record<ApiMethod, string>>> = {
  'access.allow': 'node allow',
  'access.policy': 'policy rights',
  'access.verify': 'node verify',
  approve: 'approve',
  'approvals.request':
    'image setup, node interfaces, node prepare, task grant, task revoke, drill kill-leader, drill split, drill slow-disk, reboot, shutdown, restart-service, update-packages',
  'backups.record': 'backup run, backup drill, backup key, store backup, store drill, store recovery-key',
  blink: 'blink',
  'config.change': 'config set, config unset, config rollback, node label, node rename, node restore',
  deny: 'deny',
  drain: 'node drain, node retire',
  'federation-card': 'federation card',
  'federation-run': 'federation run',
  'files.download': 'file get',
  'files.upload': 'file put',
  'forge.add': 'forge add, forge serve',
  'forge.endpoint': 'forge api',
  'forge.remove': 'forge remove',
  'images.tag': 'image push',
  invite: 'invite',
  'members.set-remote': 'node remote',
  'metrics.serve': 'prometheus enable, prometheus disable',
  'network.change': 'node network address, node network add-wifi, node network remove-wifi',
  'objects.free': 'store prune',
  'objects.get': 'store get',
  'objects.put': 'store put',
  'objects.remove': 'store rm',
  'objects.restore': 'backup restore, store restore',
  'objects.set-retention': 'store retention',
  'onboarding.install': 'colonize install',
  'plugins.set-author': 'plugin trust, plugin revoke',
  'pools.acquire': 'semaphore run',
  'pools.barrier': 'barrier wait',
  'pools.drain': 'pool drain',
  'pools.map': 'map',
  'pools.submit': 'pool submit',
  'pools.undeploy': 'worker stop',
  'pools.work': 'worker start',
  report: 'invite failed',
  'revoke-invitation': 'invite revoke',
  run: 'run, plugin script',
  's3.enable': 'store s3',
  'schedule-dismiss': 'schedule dismiss',
  'schedule-remove': 'schedule remove',
  'schedule-run': 'schedule run',
  'secrets.revoke': 'secret revoke',
  'secrets.set': 'name certificate, https domain, https local, https renew, https off',
  'sentinel.mode': 'sentinel mode',
  'sentinel.release': 'sentinel release',
  'services.confirm-node': 'node confirm',
  'services.stop': 'service stop, app down',
  settle: 'identity settle',
  'task-cancel': 'task cancel',
  'terminal.forward': 'forward',
  'terminal.open': 'shell',
  'time.set': 'node time set',
  'ui.add-device': 'ui confirm',
  'ui.reserve': 'ui reserve',
  'update.start': 'update start, update cancel, update follow',
  'voice.configure': 'voice phrase add, voice phrase remove',
  'volumes.recover': 'volume recover',
  'volumes.take-over-from': 'node take-over',
  'workflows.run': 'workflow run',
};

const methods = new Map(
  Object.entries(COMMANDS_BY_METHOD).flatMap(([method, commands]) =>
    commands.split(', ').map((command) => [command, method] as const),
  ),
);

export function checkingRights(verb: VerbSpec, path: string = verb.name): VerbSpec {
  const { run, verbs } = verb;
  const method = methods.get(path);
  const checked =
    verbs === undefined ? verb : { ...verb, verbs: verbs.map((each) => checkingRights(each, `${path} ${each.name}`)) };
  if (method === undefined || run === undefined) return checked;
  return {
    ...checked,
    run: async (invocation, context) => {
      if (invocation.flag('dryRun')) await clientFor(invocation).checkRole(method, context.signal);
      return run(invocation, context);
    },
  };
}
