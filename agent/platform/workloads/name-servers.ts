/** Passes a change of the node's resolv.conf on to the running containers, as when DHCP answers after their start. */
import { existsSync, readFileSync } from 'node:fs';
import { MINUTE } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';
import { rootShells } from './root-shell.ts';
import { DNS_FUNCTIONS } from './shell/scripts.ts';

const RESOLV_CONF = '/etc/resolv.conf';

export class NameServers {
  readonly #root: string;
  #applied: string | undefined;
  /**
   * When to apply the last change a second time, because a container that was starting may have copied the old file.
   */
  #repeatAt = Infinity;

  /** `root` holds a folder for each service. */
  constructor(root: string) {
    this.#root = root;
  }

  async follow(): Promise<void> {
    const text = existsSync(RESOLV_CONF) ? readFileSync(RESOLV_CONF, 'utf8') : '';
    // While the node has no name server, the last ones are better than none.
    if (!/^nameserver/m.test(text)) {
      this.#applied = undefined;
      return;
    }
    const isNew = text !== this.#applied;
    if (!isNew && systemClock.mono() < this.#repeatAt) return;
    await rootShells.run(['timeout', '120', '/bin/sh', '-ec', `${DNS_FUNCTIONS}follow_node "$0"`, this.#root]);
    this.#applied = text;
    this.#repeatAt = isNew ? systemClock.mono() + MINUTE : Infinity;
  }
}
