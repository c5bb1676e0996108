//! Lists of values.

use super::*;

#[test]
fn a_list_is_checked_first_and_each_name_is_decided_by_itself() {
    let live = live();
    let line = |text: &str| {
        put_line(
            &live,
            &format!("--from {} --public", live.write("list.csv", text)),
        )
    };
    let error = fails(&live.args(&words(&line("name,value\na,1\nb,\na,3\n"))), 1);
    assert!(
        error.contains("line 3") && error.contains("as in line 2"),
        "{error}"
    );
    for column in ["if_verison", "Expected_Version", "版本", "restricted"] {
        let list = line(&format!("name,value,{column}\na,1,7\n"));
        assert!(fails(&live.args(&words(&list)), 1).contains("would not count"));
    }
    assert_eq!(live.kinds(), []);

    let counts = |text: &str| {
        let result = live.run(&words(&line(text)));
        json!([result["recorded"], result["unchanged"]])
    };
    assert_eq!(
        counts("name,value,verified\na,1,no\nb,\"x, y\",no\n"),
        json!([2, 0])
    );
    assert_eq!(counts("name,value\na,2\nb,\"x, y\"\nc,3\n"), json!([2, 1]));
    let error = fails(
        &live.args(&words(&line("name,value,if_version\na,9,1\nd,4,0\ne,5,\n"))),
        1,
    );
    assert!(
        error.contains("1 of 3 values") && error.contains("\"a\" is at version 2"),
        "{error}"
    );
    assert_eq!(live.kinds().len(), 6);
}
