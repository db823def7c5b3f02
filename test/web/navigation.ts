// Keyboard navigation, and the browser's Back and Forward buttons.

import type { Page } from 'playwright-core'
import type { Test } from 'tap'
import { until } from '../process/real-cluster.ts'

const focused = (page: Page) =>
  page.evaluate<string>(
    '(document.activeElement.textContent || document.activeElement.ariaLabel || "").trim()',
  )

/** The list of active tasks has 60 rows, `web-59` first. */
export async function movesByKeyboard(t: Test, page: Page): Promise<void> {
  const at = (text: string) => until(async () => (await focused(page)) === text, `at ${text}`)
  const press = async (...keys: readonly string[]) => {
    for (const key of keys) await page.keyboard.press(key)
  }
  await page.getByRole('link', { name: 'web-59', exact: true }).waitFor()
  await press('/')
  await at('Search active tasks')
  await press('ArrowDown')
  await at('web-59')
  await press('ArrowDown', 'ArrowDown', 'ArrowUp')
  await at('web-58')
  await press('ArrowRight')
  await at('web-8')
  await press('ArrowRight')
  await press('ArrowDown')
  await at('web-7')
  await press('ArrowLeft')
  await at('web-57')
  await press('ArrowUp', 'ArrowUp', 'ArrowUp')
  await at('Search active tasks')
  await page.keyboard.type('web-3')
  await page.getByText('11 of 60').waitFor()
  await press('ArrowDown', 'ArrowDown', 'Enter')
  await page.getByRole('heading', { name: 'web-38' }).waitFor()
  await page.goBack()
  await at('web-38')
  await press('Enter')
  await page.getByRole('heading', { name: 'web-38' }).waitFor()

  await page.getByRole('button', { name: 'Kill the task' }).focus()
  await press('Enter')
  await at('Cancel')
  await press('Tab', 'Tab', 'Tab', 'Tab')
  t.ok(await page.evaluate('document.activeElement.matches("dialog *, body")'), 'it stays there')
  await press('Escape')
  await at('Kill the task…')
  t.equal(await page.getByRole('dialog').count(), 0)
  await press('Enter')
  await at('Cancel')

  await page.goBack()
  await at('web-38')
  t.equal(await page.getByRole('dialog').count(), 0, 'navigation closes the dialog')
  t.equal(await page.getByLabel('Search active tasks').inputValue(), 'web-3')
}

/** Searches, orders and pages are steps of the browser's history, or part of them. */
export async function goesBackAndForward(t: Test, page: Page): Promise<void> {
  const hash = () => new URL(page.url()).hash
  const shows = (text: string) =>
    page.getByRole('region', { name: 'Active tasks' }).getByText(text, { exact: true }).waitFor()
  const tasks = page.getByRole('region', { name: 'Active tasks' })
  await shows('1–50 of 60')
  await tasks.getByRole('button', { name: 'Task', exact: true }).click()
  await shows('web-0')
  await tasks.getByRole('button', { name: 'Next page' }).click()
  await shows('51–60 of 60')
  await page.getByLabel('Search active tasks').fill('web-5')
  await shows('11 of 60')
  t.equal(hash(), '#/?active.sort=name&active.search=web-5')
  await page.evaluate('scrollTo(0, 100)')
  await page.getByRole('link', { name: 'web-5', exact: true }).click()
  await page.getByRole('heading', { name: 'web-5' }).waitFor()
  t.equal(await page.evaluate('scrollY'), 0)

  await page.goBack()
  await shows('11 of 60')
  t.equal(await page.evaluate('scrollY'), 100, 'as far down as before')
  await page.goBack()
  await shows('1–50 of 60')
  t.equal(hash(), '#/?active.sort=name')
  await page.goBack()
  await shows('web-59')
  t.equal(hash(), '#/')
  await page.goForward()
  await shows('web-0')
  await page.goForward()
  await shows('11 of 60')
  await page.reload()
  await shows('11 of 60')
  t.equal(await page.getByLabel('Search active tasks').inputValue(), 'web-5')
}
