import { effect, signal } from '@preact/signals';
import type { VNode } from 'preact';
import { readStored, writeStored } from '../api/stored.ts';
import { IconButton } from '../ui/controls.tsx';

const KEY = 'okapi-theme';
const SYSTEM = matchMedia('(prefers-color-scheme: dark)');

const isDark = signal(wantsDark());

export function startTheme(): void {
  SYSTEM.addEventListener('change', () => {
    isDark.value = wantsDark();
  });
  effect(() => {
    document.documentElement.dataset['theme'] = isDark.value ? 'dark' : 'light';
  });
}

/** Switches between light and dark. After a switch back, the page follows the system again. */
export function ThemeSwitch(): VNode {
  const other = isDark.value ? 'light' : 'dark';
  const onClick = (): void => {
    isDark.value = !isDark.value;
    writeStored('localStorage', KEY, isDark.value === SYSTEM.matches ? undefined : other);
  };
  const label = `Switch to the ${other} theme`;
  return (
    <IconButton
      icon={isDark.value ? 'sun' : 'moon'}
      label={label}
      title={label}
      onClick={onClick}
    />
  );
}

function wantsDark(): boolean {
  const chosen = readStored('localStorage', KEY);
  return chosen === undefined ? SYSTEM.matches : chosen === 'dark';
}
