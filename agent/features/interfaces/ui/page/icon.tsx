import type { JSX } from 'preact';

const PATHS = new Map(
  Object.entries({
    files: 'M3 6h6l2 2h10v11H3z',
    backups: 'M3 5h18v4H3zM5 9v10h14V9M10 13h4',
    nodes: 'M9 3h6v6H9zM3 15h6v6H3zM15 15h6v6h-6zM12 9v3M6 15v-3h12v3',
    more: 'M4 11h2v2H4zM11 11h2v2h-2zM18 11h2v2h-2z',
    devices: 'M7 3h10v18H7zM11 18h2',
    volumes: 'M3 13l3-8h12l3 8v6H3zM3 13h18M7 16h.01',
    apps: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
    alerts: 'M5 17h14l-2-3v-4a5 5 0 0 0-10 0v4zM10 20h4',
    approvals: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M8 12l3 3 5-6',
    setup: 'M4 7l2 2 3-4M4 17l2 2 3-4M13 7h7M13 17h7',
    tasks: 'M5 7l5 5-5 5M13 17h6',
    trust: 'M12 3l8 3v6c0 4-3 7.5-8 9-5-1.5-8-5-8-9V6z',
    timeline: 'M3 12h4l3-7 4 14 3-7h4',
    logs: 'M4 6h16M4 12h16M4 18h10',
    services: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01',
    config: 'M4 7h16M4 17h16M9 4v6M15 14v6',
    advanced: 'M8 7l-5 5 5 5M16 7l5 5-5 5',
    workflows: 'M3 4h7v6H3zM14 14h7v6h-7zM6.5 10v7H14',
    store: 'M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0',
    plugins: 'M9 3v5M15 3v5M6 8h12v4a6 6 0 0 1-12 0zM12 18v3',
    pools: 'M12 3l9 5-9 5-9-5zM3 12l9 5 9-5M3 16l9 5 9-5',
    voice: 'M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM5 11a7 7 0 0 0 14 0M12 18v3',
    releases: 'M12 4v11M7 10l5 5 5-5M5 20h14',
    network: 'M3 9a14 14 0 0 1 18 0M6.5 13a9 9 0 0 1 11 0M10 17a4 4 0 0 1 4 0M12 20h.01',
    time: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M12 7v5l3 2',
    receivers: 'M3 6h18v12H3zM3 7l9 6 9-6',
    operations: 'M20 12a8 8 0 1 1-3-6M17 2v4h-4',
    support: 'M5 21V4h13l-3 4 3 4H5',
    disks: 'M5 3h14v18H5zM12 6a4 4 0 1 0 0 8 4 4 0 0 0 0-8M8 18h.01',
    pause: 'M9 5v14M15 5v14',
    play: 'M7 5l12 7-12 7z',
    theme: 'M20 14A8.5 8.5 0 1 1 10 4a7 7 0 0 0 10 10',
    sentence: 'M4 5h16v11H10l-4 4v-4H4z',
  }),
);
const DEFAULT = 'M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9';

export function Icon({ name }: { name: string }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS.get(name) ?? DEFAULT} />
    </svg>
  );
}
