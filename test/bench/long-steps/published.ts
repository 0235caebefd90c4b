/** The cases that docs/reference/performance.md shows: their names, and the words of the page. */
export const PUBLISHED_STEPS: Readonly<Record<string, string>> = {
  'multi of 50000 create': 'a multi with 50,000 creates',
  'multi of 50000 setData': 'a multi with 50,000 setData',
  'end of a session with 100000 ephemeral nodes': 'a session with 100,000 ephemeral nodes ends',
  '10000 connections cut at once': '10,000 connections are closed at once',
  'event for 10000 watchers': 'a change has 10,000 watchers',
  'list of 40000 children read 100 times': '40,000 children are listed 100 times',
  'setWatches with 5000 watches from each of 300 clients': '300 clients restore 5,000 watches each',
  'ClickHouse: list with Stats and data of 500000 znodes':
    'ClickHouse lists 500,000 children with Stats and data',
  'ClickHouse: multiRead of 65409 znodes': 'ClickHouse reads 65,409 znodes with one multiRead',
  'ClickHouse: recursive remove of 49999 znodes': 'ClickHouse deletes 50,000 znodes recursively',
};
