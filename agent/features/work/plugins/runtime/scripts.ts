/** Tier 4: raw scripts, each allowed for one run. */
import type { Execution } from '#agent/platform/sandbox/execution.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SHOWN_CHARACTERS } from '#mesh/approvals/order-text.ts';
import { type ScriptApproval, settings } from '../model/schemas.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { sha256 } from '../package/package.ts';
import type { Launcher } from './launcher.ts';
import { asExecution, attach, describeExit, KILLED, outputLimit, type SkillCall } from './runtime.ts';

export class Scripts {
  readonly #platform: Platform;
  readonly #launcher: Launcher;
  /**
   * The scripts that may run once, by digest. `start` is the beginning of the script as the approvers saw it;
   * `deadline` is when the approval expires.
   */
  readonly #allowed = new Map<string, { readonly deadline: number; readonly start: string }>();

  constructor(platform: Platform, launcher: Launcher) {
    this.#platform = platform;
    this.#launcher = launcher;
  }

  get isEnabled(): boolean {
    return this.#platform.config.read(settings).scripts;
  }

  allow({ digest, nodes, start }: ScriptApproval, from: string): void {
    const { members, node } = this.#platform;
    if (!this.isEnabled)
      throw new Fault(errors.pluginRefused, `${members.self().name} does not run raw scripts`, {
        next: 'Set `plugins.scripts` for it.',
      });
    this.#launcher.check();
    for (const [each, { deadline }] of this.#allowed) if (deadline < systemClock.mono()) this.#allowed.delete(each);
    this.#allowed.set(digest, { deadline: systemClock.mono() + LIMITS.scriptApprovalMs, start });
    const text = printable(
      `${members.find(from).name} runs script ${digest.slice(0, 12)} on ${nodes}: ${JSON.stringify(start)}`,
    );
    node.record({ code: 'PLUGIN_SCRIPT', severity: 'info', text, data: { digest, by: from } });
  }

  start(text: string): Execution {
    const digest = sha256(text);
    const { deadline = 0, start = '' } = this.#allowed.get(digest) ?? {};
    const isAsShown = start.toWellFormed() === text.slice(0, SHOWN_CHARACTERS.start).toWellFormed();
    this.#allowed.delete(digest);
    if (!this.isEnabled || !isAsShown || deadline < systemClock.mono())
      throw new Fault(errors.pluginRefused, 'this script is not allowed to run here', {
        next: inTerminal('Use `robonet plugin script`.'),
      });
    return asExecution([], false, (call) => this.#run(`script-${digest.slice(0, 12)}`, text, call));
  }

  async #run(name: string, text: string, call: SkillCall): Promise<number> {
    const prepared = await this.#launcher.prepare({
      name,
      tier: 4,
      files: new Map([['script', utf8(text)]]),
      permissions: { read: [], devices: [] },
    });
    const limit = new AbortController();
    const timer = systemClock.after(LIMITS.scriptMsMax, () =>
      limit.abort(`it ran for more than ${formatDuration(LIMITS.scriptMsMax)}`),
    );
    const limited = outputLimit(LIMITS.scriptOutputBytesMax, () =>
      limit.abort(`it wrote more than ${formatBytes(LIMITS.scriptOutputBytesMax)}`),
    );
    try {
      const stdout = limited((chunk) => call.stdout.write(chunk));
      const stderr = limited((chunk) => call.stderr.write(chunk));
      const code = await attach(prepared.execute('script', []), {
        ...call,
        stdout,
        stderr,
        signal: AbortSignal.any([call.signal, limit.signal]),
      });
      if (limit.signal.aborted || code === KILLED)
        throw new Error(`the script was stopped: ${String(limit.signal.reason ?? describeExit(code, 4))}`);
      return code;
    } finally {
      clearTimeout(timer);
      prepared.dispose();
    }
  }
}
