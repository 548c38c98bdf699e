import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { interfaceChange, nodeInterfaces } from './public/schemas.ts';

export const contract = {
  events: {
    BOOT_LOADER_REFUSED: "a PC's firmware does not accept a new shim or GRUB, so the PC keeps its earlier boot loader",
    INTERFACE_NEEDS_REBOOT: 'a hardware interface was turned on or off, and that takes effect at the next reboot',
    PACKAGE_SOURCE_FAILING: 'the last update of packages could not refresh a source, and went on without it',
    PAGE_SIZE_UNSUPPORTED: 'an app crashed on a kernel with memory pages above 4 KiB, in a way that fits that cause',
    STATE_IN_MEMORY: "a node's state is on an overlay in memory, which a reboot empties",
    SYSTEM_SUPPORT_ENDING: "the node's system gets security updates for less than half a year, or no longer gets any",
    UNEXPECTED_RESTART: 'a card booted without a shutdown: after a kernel panic, by its watchdog, or after a power cut',
    USB_BRIDGE_UNRELIABLE: "a USB disk's adapter is known to hang a Raspberry Pi 4 while it uses UAS",
  },
  highRiskCommands: {
    'board.change': { summary: 'Turn hardware interfaces on or off.', risk: 'policy', input: interfaceChange },
  },
  rpc: {
    'board.report': {
      summary: 'The hardware interfaces of this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: nodeInterfaces,
    },
  },
  api: {
    'board.interfaces': {
      summary: "Whether a node's I²C, SPI, 1-Wire, serial port, UAS and 4 KiB pages are on.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference }),
      output: nodeInterfaces,
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Provided {
    /** Using it starts the feature, which then reports the problems of the system. */
    board: Record<string, never>;
  }
  interface Contracts {
    board: typeof contract;
  }
}
