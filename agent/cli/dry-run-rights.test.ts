import { expect, test } from 'vitest';
import { robonetProgram } from '#agent/program.ts';
import { COMMANDS_BY_METHOD } from './dry-run-rights.ts';

test('each listed command exists and has a dry run', () => {
  for (const command of Object.values(COMMANDS_BY_METHOD).flatMap((commands) => commands.split(', '))) {
    const verb = command
      .split(' ')
      .reduce((parent, name) => parent?.verbs?.find((each) => each.name === name), robonetProgram);
    expect(
      verb?.options?.map(({ flags }) => flags),
      command,
    ).toContain('--dry-run');
  }
});

const WITHOUT_ENTRY = {
  'it calls its method, or another of the same role': `alerts acknowledge, alerts silence, alerts unsilence, alerts apply, alerts restore, alerts adopt,
    image pull, image prune, plugin install, plugin upgrade, plugin rollback, plugin resume, plugin remove, name add, name remove, service run,
    service update, service restore, service dismiss, app up, app restart, app update, app rollback, pool retry, pool cancel, workflow apply,
    app stop, app start, app export, app cp, app spread, app pin, app unpin, node away, status accept,
    workflow cancel, workflow retry, workflow approve, workflow reject, workflow remove, workflow restore, workflow adopt, do, voice ask,
    voice settings, secret set, kv put, kv delete, store disk, store rebuild, store s3-key add, store s3-key remove, volume restore, volume move,
    volume import, volume export, volume get, backup get, volume retention, volume limit, volume prune, volume remove, volume dismiss,
    auto-update app, auto-update nodes, apply, requests cancel, sentinel undo, state dismiss`,
  'it passes dryRun to its method, or plans with the same role':
    'ui enable, ui disable, app install, app catalog add, app catalog remove, operations cancel, operations resume',
  'it previews a high-risk request, which checks the role': `node forget, node close, node bar, node unbar, federation add, federation allow,
    federation remove, operator add, operator revoke, ui pair, drill, policy quorum, policy admission, voters add, voters remove, update`,
  'it concerns only this computer': `init, join, leave, seed apply, colonize on, colonize off, plugin new, plugin sign, voice setup, context add,
    context use, context remove, voters repair, voters follow, identity rotate, identity recover, identity export-next, identity forget-next,
    agent install, agent uninstall, agent start, agent stop`,
};

test('each dry run checks the role, or is listed with the reason why it need not', () => {
  const dryRuns = ({ run, options = [], verbs = [] }, path) => [
    ...(run !== undefined && options.some(({ flags }) => flags === '--dry-run') ? [path.join(' ')] : []),
    ...verbs.flatMap((verb) => dryRuns(verb, [...path, verb.name])),
  ];
  const listed = Object.values({ ...COMMANDS_BY_METHOD, ...WITHOUT_ENTRY }).flatMap((commands) =>
    commands.split(/,\s+/),
  );
  expect(dryRuns(robonetProgram, []).sort()).toEqual(listed.sort());
});
