/** Plans the printable, idempotent steps that install or remove the service. The plan is empty if nothing needs to change. Pure. */

/** One small change of the system. */
export type ServiceStep =
  | { readonly kind: 'write-unit'; readonly path: string; readonly text: string }
  | { readonly kind: 'copy-program'; readonly path: string }
  | { readonly kind: 'make-directory'; readonly path: string }
  | { readonly kind: 'change-group'; readonly argv: readonly [string, ...string[]] }
  | { readonly kind: 'remove-file'; readonly path: string }
  | { readonly kind: 'remove-directory'; readonly path: string }
  | { readonly kind: 'return-folders'; readonly path: string }
  | { readonly kind: 'unmount'; readonly path: string }
  | { readonly kind: 'systemctl'; readonly arguments: readonly string[]; readonly optional: boolean }
  | { readonly kind: 'start-supervised' }
  | { readonly kind: 'stop-supervised' };

/** The current state of the service. */
export interface ServiceFacts {
  readonly systemd: boolean;
  /** Text of the installed unit, or null. */
  readonly unit: string | null;
  /** The unit belongs to a Debian package, so only the package removes it. */
  readonly packaged: boolean;
  readonly enabled: boolean;
  readonly active: boolean;
  /** The running agent is of another build than this program. */
  readonly outdated: boolean;
  readonly supervised: boolean;
}

export interface InstallTarget {
  readonly unitPath: string;
  readonly unitName: string;
  readonly unit: string;
  readonly start: boolean;
}

/** The steps that install, enable and start this build. */
export function planInstall(facts: ServiceFacts, target: InstallTarget): readonly ServiceStep[] {
  if (!facts.systemd) {
    if (!target.start || (facts.supervised && !facts.outdated)) return [];
    return facts.supervised
      ? [{ kind: 'stop-supervised' }, { kind: 'start-supervised' }]
      : [{ kind: 'start-supervised' }];
  }
  const steps: ServiceStep[] = [];
  const changed = facts.unit !== target.unit;
  if (facts.supervised) steps.push({ kind: 'stop-supervised' });
  if (changed) steps.push({ kind: 'write-unit', path: target.unitPath, text: target.unit }, systemctl('daemon-reload'));
  if (!facts.enabled) steps.push(systemctl('enable', target.unitName));
  if (target.start) {
    if (!facts.active) steps.push(systemctl('start', target.unitName));
    else if (changed || facts.outdated) steps.push(systemctl('restart', target.unitName));
  }
  return steps;
}

/** The steps that remove the service. `purge` also deletes everything the agent wrote. */
export function planUninstall(
  facts: ServiceFacts,
  target: {
    readonly unitPath: string;
    readonly unitName: string;
    readonly purge: readonly string[];
    /** The folder with the records of live folders, if there is one. */
    readonly liveFolders?: string | undefined;
  },
): readonly ServiceStep[] {
  const steps: ServiceStep[] = [];
  if (facts.supervised) steps.push({ kind: 'stop-supervised' });
  if (facts.systemd) {
    if (facts.active) steps.push(systemctl('stop', target.unitName));
    if (facts.unit !== null) steps.push({ ...systemctl('stop', 'robonet-service-*.service'), optional: true });
    if (target.liveFolders !== undefined) steps.push({ kind: 'return-folders', path: target.liveFolders });
    if (facts.enabled) steps.push(systemctl('disable', target.unitName));
    if (facts.unit !== null && !facts.packaged)
      steps.push({ kind: 'remove-file', path: target.unitPath }, systemctl('daemon-reload'), {
        ...systemctl('reset-failed', target.unitName),
        optional: true,
      });
  } else if (facts.unit !== null && !facts.packaged) steps.push({ kind: 'remove-file', path: target.unitPath });
  return [...steps, ...target.purge.map((path): ServiceStep => ({ kind: 'remove-directory', path }))];
}

/**
 * Returns the steps that unmount Podman's storage on the data disk, and the volume pool if it is given. A later
 * installation could otherwise not use its own.
 */
export function planUnmounts(mountInfo: string, pool: string | undefined): readonly ServiceStep[] {
  return mountInfo.split('\n').flatMap((line) => {
    const [root = '', path = ''] = line.split(' ').slice(3);
    return path === pool || /\/robonet\/\w+\/podman$/.test(root) ? [{ kind: 'unmount', path }] : [];
  });
}

/** Returns a step that runs `systemctl` with these arguments, and must succeed. */
export function systemctl(...words: readonly string[]): ServiceStep & { readonly kind: 'systemctl' } {
  return { kind: 'systemctl', arguments: words, optional: false };
}

/** Describes a step in one line, for `--dry-run` and progress output. */
export function describeStep(step: ServiceStep): string {
  switch (step.kind) {
    case 'write-unit':
      return `write ${step.path}`;
    case 'copy-program':
      return `copy this program to ${step.path}`;
    case 'make-directory':
      return `create ${step.path}`;
    case 'change-group':
      return `run ${step.argv.join(' ')}`;
    case 'remove-file':
    case 'remove-directory':
      return `remove ${step.path}`;
    case 'return-folders':
      return "stop the apps, and copy their files back to their projects' folders";
    case 'unmount':
      return `unmount ${step.path}`;
    case 'systemctl':
      return `run systemctl ${step.arguments.join(' ')}`;
    case 'start-supervised':
      return 'start the agent as a supervised process (there is no systemd)';
    case 'stop-supervised':
      return 'stop the supervised agent';
  }
}
