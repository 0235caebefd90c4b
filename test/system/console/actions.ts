/** What the tests of the console do in a page, as a user would. */
import type { Locator, Page } from 'playwright-core';
import type { ApiLoginRequest } from '../../../subtree/api/api-types.ts';

export const button = (scope: Page | Locator, name: string): Locator =>
  scope.getByRole('button', { name, exact: true });
export const row = (page: Page, name: string): Locator =>
  page.getByRole('treeitem', { name, exact: true });
export const value = (page: Page): Locator =>
  page.getByRole('region', { name: 'Value', exact: true });
export const editor = (page: Page): Locator => page.getByRole('textbox', { name: /^Value of/ });

/** Presses a button of the dialog, and resolves when that has closed. */
export async function confirm(page: Page, action: string): Promise<void> {
  await button(page.getByRole('dialog'), action).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

export async function openLogin(page: Page): Promise<Locator> {
  await page
    .getByRole('banner')
    .getByRole('button', { name: /^Log(ged)? in/ })
    .click();
  return page.getByRole('dialog');
}

/** Logs in with the dialog of the header, with either a user or the token. */
export async function logIn(page: Page, { user, password, token }: ApiLoginRequest): Promise<void> {
  const dialog = await openLogin(page);
  await button(dialog, token === undefined ? 'As a user' : 'As the operator').click();
  if (token === undefined) {
    await dialog.getByLabel('User', { exact: true }).fill(user!);
    await dialog.getByLabel('Password').fill(password ?? '');
  } else await dialog.getByLabel('Token').fill(token);
  await button(dialog, 'Log in').click();
  await dialog.waitFor({ state: 'detached' });
}
