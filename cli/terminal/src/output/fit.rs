//! Makes a table fit a terminal. What programs read is never changed.

use super::{ellipsis, padded};

/// Spaces between the columns of a table that would be too wide otherwise.
const NARROW_GAP: usize = 2;
/// A cut cell keeps at least this many characters.
const CUT_MIN: usize = 12;
/// The names of containers are cut if nothing else helps: those of tasks are long, and their ids stand beside them.
const CUT_LAST: &str = "NAMES";
/// The beginning of a task's name says which service and slot it is.
const CUT_LAST_MIN: usize = 24;
/// Columns whose cells can be cut. Names and ids stay whole, because people copy them.
const CUT: [&str; 10] = [
    "COMMAND",
    "COMMENT",
    "CREATED",
    "CREATED BY",
    "CURRENT STATE",
    "DESCRIPTION",
    "IMAGE",
    "PORTS",
    "REPOSITORY",
    "STATUS",
];

/// Pads the cells of a table, whose first line has the headers, to fit this many characters as well as possible:
/// columns without content are left out, columns move together, and long texts are cut. If that would cut an
/// error, each error gets a line of its own below its row.
pub(super) fn fitted(mut lines: Vec<Vec<String>>, width: usize) -> Vec<String> {
    let rows = squeezed(lines.clone(), width);
    let Some(column) = lines.first().and_then(|headers| headers.iter().position(|header| header == "ERROR"))
    else {
        return rows;
    };
    let is_whole = |(line, row): (&Vec<String>, &String)| {
        line.get(column)
            .is_none_or(|error| error.is_empty() || (row.contains(error) && row.chars().count() <= width))
    };
    if lines.iter().zip(&rows).skip(1).all(is_whole) {
        return rows;
    }
    let errors: Vec<String> = lines
        .iter_mut()
        .skip(1)
        .map(|line| line.get_mut(column).map(std::mem::take).unwrap_or_default())
        .collect();
    let below = std::iter::once(None)
        .chain(errors.iter().map(|error| (!error.is_empty()).then(|| format!("    {error}"))));
    squeezed(lines, width)
        .into_iter()
        .zip(below)
        .flat_map(|(row, below)| std::iter::once(row).chain(below))
        .collect()
}

fn squeezed(mut lines: Vec<Vec<String>>, width: usize) -> Vec<String> {
    let columns = lines.iter().map(Vec::len).min().unwrap_or_default();
    let is_empty = |column: &usize| {
        lines.len() > 1 && lines.iter().skip(1).all(|line| line.get(*column).is_none_or(String::is_empty))
    };
    let empty: Vec<usize> = (0..columns).filter(is_empty).collect();
    for line in &mut lines {
        let mut column = 0..;
        line.retain(|_| column.next().is_some_and(|column| !empty.contains(&column)));
    }
    let columns = columns - empty.len();
    let length = |line: &Vec<String>, column: usize| line.get(column).map_or(0, |cell| cell.chars().count());
    let mut widths: Vec<usize> = (0..columns)
        .map(|column| lines.iter().map(|line| length(line, column)).max().unwrap_or_default())
        .collect();
    let headers = lines.first().cloned().unwrap_or_default();
    cut(&mut widths, width, CUT_MIN, |column| {
        headers.get(column).is_some_and(|header| CUT.contains(&&**header))
    });
    cut(&mut widths, width, CUT_LAST_MIN, |column| {
        headers.get(column).is_some_and(|header| header == CUT_LAST)
    });
    let show = |cells: Vec<String>| {
        let cells = cells.iter().zip(&widths).map(|(cell, width)| padded(&ellipsis(cell, *width), *width));
        cells.collect::<Vec<_>>().join(&" ".repeat(NARROW_GAP)).trim_end().to_owned()
    };
    lines.into_iter().map(show).collect()
}

/// Takes characters from the widest of these columns until all fit the width, or none is longer than `min`.
fn cut(widths: &mut [usize], width: usize, min: usize, is_one: impl Fn(usize) -> bool) {
    let gaps = NARROW_GAP * widths.len().saturating_sub(1);
    while widths.iter().sum::<usize>() + gaps > width {
        let long = widths.iter_mut().enumerate().filter(|(column, width)| **width > min && is_one(*column));
        let Some((_, widest)) = long.max_by_key(|(_, width)| **width) else { return };
        *widest -= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(text: &str) -> Vec<Vec<String>> {
        text.lines().map(|line| line.split('|').map(str::to_owned).collect()).collect()
    }

    #[test]
    fn usual_tasks_fit_a_hundred_columns() {
        let tasks = "ID|NAME|IMAGE|NODE|DESIRED STATE|CURRENT STATE|ERROR|PORTS
4wimcqwzogbt|hello_web.1|skep/whoami:latest|node1|Running|Running About a minute ago||
v9q2huhuffep| \\_ hello_web.1|skep/whoami:latest|node1|Shutdown|Failed 2 minutes ago|\"exit code 1\"|";
        let lines = fitted(table(tasks), 100);
        assert!(lines.iter().all(|line| line.chars().count() <= 100), "{lines:#?}");
        assert!(!lines[0].contains("PORTS") && lines[0].contains("ERROR"), "{lines:#?}");
        assert!(lines[1].contains("hello_web.1") && lines[2].contains("exit code 1"), "{lines:#?}");
    }

    #[test]
    fn usual_containers_fit_a_hundred_columns() {
        let containers = "CONTAINER ID|IMAGE|COMMAND|CREATED|STATUS|PORTS|NAMES
7beb173600a6|skep/whoami:latest|\"/skep whoami\"|About a minute ago|Up About a minute||hello_web.1.ammv2763usrpk05m49p7vfxgo";
        let lines = fitted(table(containers), 100);
        assert!(lines.iter().all(|line| line.chars().count() <= 100), "{lines:#?}");
        assert!(lines[1].contains("hello_web.1."), "{lines:#?}");
    }

    #[test]
    fn no_error_is_lost() {
        let error = "no suitable node (volume shop_data is on host2, which is down)";
        let lines = fitted(table(&format!("NAME|ERROR\ndb.1|{error}\nweb.1|short")), 30);
        assert_eq!(lines, ["NAME", "db.1", &format!("    {error}"), "web.1", "    short"]);
    }

    #[test]
    fn only_texts_are_cut() {
        let long = "a_very_long_name_of_a_service";
        let lines = fitted(table(&format!("NAME|IMAGE\n{long}|registry.example.com/team/program:1")), 45);
        assert_eq!(lines[1], format!("{long}  registry.exam…"));
        assert_eq!(fitted(table("ID|NAME"), 5), ["ID  NAME"], "headers stay without rows");
    }
}
