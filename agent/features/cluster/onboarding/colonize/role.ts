/** The agent's view of the colonize role: it checks for the runtime folder that systemd keeps while the appliance runs. */
import { existsSync } from 'node:fs';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { COLONIZE } from '#agent/platform/peers/colonize-skill.ts';

export class ColonizeRole {
  readonly #folder: string;
  #isOn: boolean;

  constructor(runDirectory: string) {
    this.#folder = `${runDirectory}-${COLONIZE}`;
    this.#isOn = existsSync(this.#folder);
  }

  get skills(): readonly string[] {
    return this.#isOn ? [COLONIZE] : [];
  }

  /** Checks again; null if nothing changed. */
  look(): Pick<EventRecord, 'code' | 'severity' | 'text'> | null {
    if (existsSync(this.#folder) === this.#isOn) return null;
    this.#isOn = !this.#isOn;
    return this.#isOn
      ? { code: 'COLONIZE_BEGAN', severity: 'notice', text: 'this node watches the LAN for new machines' }
      : { code: 'COLONIZE_ENDED', severity: 'notice', text: 'this node has stopped watching the LAN for new machines' };
  }
}
