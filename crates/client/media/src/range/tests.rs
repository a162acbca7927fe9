//! Tests which ranges are served, refused and ignored.

use proptest::prelude::*;

use super::*;

#[test]
fn ranges_are_parsed_as_in_the_rfc() {
    for (header, expected) in [
        ("bytes=0-499", ByteRange::Part(0..500)),
        ("bytes=500-999", ByteRange::Part(500..1000)),
        ("bytes=500-", ByteRange::Part(500..1000)),
        ("bytes=-500", ByteRange::Part(500..1000)),
        ("bytes=-5000", ByteRange::Part(0..1000)),
        ("bytes=0-0", ByteRange::Part(0..1)),
        ("bytes=999-99999999999999999999999", ByteRange::Part(999..1000)),
        ("Bytes = 1 - 2", ByteRange::Part(1..3)),
        ("bytes=1000-", ByteRange::Unsatisfiable),
        ("bytes=1000-2000", ByteRange::Unsatisfiable),
        ("bytes=-0", ByteRange::Unsatisfiable),
        ("bytes=5-2", ByteRange::Whole),
        ("bytes=0-1,5-6", ByteRange::Whole),
        ("bytes=-", ByteRange::Whole),
        ("bytes=+1-2", ByteRange::Whole),
        ("bytes", ByteRange::Whole),
        ("lines=1-2", ByteRange::Whole),
        ("", ByteRange::Whole),
    ] {
        assert_eq!(parse_range(Some(header), 1000), expected, "{header}");
    }
    assert_eq!(parse_range(None, 1000), ByteRange::Whole);
    assert_eq!(parse_range(Some("bytes=0-"), 0), ByteRange::Unsatisfiable);
    assert_eq!(parse_range(Some("bytes=-1"), 0), ByteRange::Unsatisfiable);
}

proptest! {
    #[test]
    fn a_part_is_within_the_file_and_not_empty(header in "(bytes=)?[0-9 ,+=-]{0,24}", size: u64) {
        if let ByteRange::Part(part) = parse_range(Some(&header), size) {
            prop_assert!(part.start < part.end && part.end <= size, "{:?} of {}", part, size);
        }
    }
}
