//! Adds exports to a module in the binary format.

use wasmparser::{Parser, Payload};

/// The name under which the function of the start section is exported.
pub(crate) const START: &str = "orrery.start";
/// Codes of the binary format.
const EXPORT_SECTION: u8 = 7;
const FUNCTION: u8 = 0;
pub(crate) const GLOBAL: u8 = 3;

/// The module with the export [`START`] in place of its start section, if it has one. The interpreter cannot suspend
/// the function of that section.
pub(crate) fn without_start_section(module: &[u8]) -> Option<Vec<u8>> {
    sections(module).find_map(|(start, section)| {
        let Payload::StartSection { func, range } = section else { return None };
        with_export(&[&module[..start], &module[range.end..]].concat(), START, FUNCTION, func)
    })
}

/// The module with one more export, if it has any.
pub(crate) fn with_export(module: &[u8], name: &str, kind: u8, index: u32) -> Option<Vec<u8>> {
    sections(module).find_map(|(start, section)| {
        let Payload::ExportSection(section) = section else { return None };
        let end = section.range().end;
        let content = [
            &leb128(section.count() as usize + 1),
            &module[section.original_position()..end],
            &leb128(name.len()),
            name.as_bytes(),
            &[kind],
            &leb128(index as usize),
        ]
        .concat();
        let size = leb128(content.len());
        Some([&module[..start], &[EXPORT_SECTION], &size, &content, &module[end..]].concat())
    })
}

/// The sections before the first error, each with the place of its header.
pub(crate) fn sections(module: &[u8]) -> impl Iterator<Item = (usize, Payload<'_>)> {
    let mut end = b"\0asm\x01\0\0\0".len();
    Parser::new(0).parse_all(module).map_while(Result::ok).filter_map(move |payload| {
        Some((std::mem::replace(&mut end, payload.as_section()?.1.end), payload))
    })
}

/// A 32-bit number of the binary format, in its longest form.
fn leb128(number: usize) -> [u8; 5] {
    std::array::from_fn(|index| (number >> (7 * index)) as u8 & 0x7f | u8::from(index < 4) << 7)
}
