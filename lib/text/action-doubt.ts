/** Returns why the row of an action may have more than the reader expects; null if it has not. */
export function actionDoubt(
  action: { readonly pauseMs: number; readonly retryCount: number } | null | undefined,
): string | null {
  if (!action || action.pauseMs + action.retryCount === 0) return null;
  const seconds = Math.round(action.pauseMs / 1000);
  const pause = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
  const doubts = [
    seconds > 0 && `paused for ${pause}, so it may be more than one command`,
    action.retryCount > 0 && 'also deleted znodes that were created while it ran',
  ];
  return `It ${doubts.filter(Boolean).join('; it ')}.`;
}
