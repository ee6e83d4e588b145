#!/usr/bin/env python3
"""Files as people save them: `weft import` reads each like a clean one, or says what it is and what converts it.

usage: tests/node/import_test.py WEFT [TEST]..."""
import datetime
import gzip
import json
import tarfile
import zipfile
from urllib.parse import quote

from program import DATA, DONE, Case, Node, main

PEOPLE = [{"id": "p1", "name": "José Núñez", "city": "Zürich", "age": 42, "active": True},
          {"id": "p2", "name": "Łukasz Żak", "city": "Łódź", "age": 51, "active": False},
          {"id": "p3", "name": "佐藤", "city": "東京", "age": 7, "active": True}]
LINES = "".join(json.dumps(one, ensure_ascii=False) + "\n" for one in PEOPLE)


class Files(Case):
    def setUp(self):
        super().setUp()
        self.node = Node(self, "a", listen=None)

    def bring(self, data, *options, name="f"):
        path = self.place / name
        path.write_bytes(data if isinstance(data, bytes) else data.encode())
        return self.node.weft("import", path, *options)

    def check(self, data, *options, people=PEOPLE, name="f"):
        outcome = self.bring(data, *options, name=name)
        self.assertEqual((outcome.returncode, outcome.err), (DONE, ""))
        lines = "1 line" if len(people) == 1 else f"{len(people)} lines"
        self.assertEqual(outcome.out, f"{lines} imported, 0 skipped\n")
        self.assertEqual({key: self.node.value(key) for key in self.node.do("keys").split("\n")},
                         {str(one["id"]): one for one in people})
        for one in people:
            self.node.do("delete", str(one["id"]))

    def told(self, data, *parts, name="f", options=()):
        outcome = self.bring(data, *options, name=name)
        self.assertEqual(outcome.returncode, DATA)
        self.assertEqual(len(outcome.err.strip().split("\n")), 1, outcome.err)
        for part in parts:
            self.assertIn(part, outcome.err)

    def test_encodings_and_line_ends(self):
        for text in (LINES, LINES.replace("\n", "\r\n"), LINES.replace("\n", "\r"), "\n\n" + LINES + "\n", LINES[:-1]):
            self.check(text)
            self.check(b"\xef\xbb\xbf" + text.encode())
            for encoding in ("utf-16", "utf-16-le", "utf-16-be"):
                self.check(text.encode(encoding), "--encoding", encoding.replace("16-", "16"))
            self.assertEqual(self.node.http("POST", "/v1/import", text.encode())[1], {"applied": 3, "errors": []})
        for encoding in ("UTF-16", "UTF-16BE"):
            self.check(("\ufeff" + LINES).encode("utf-16-be"), "--encoding", encoding)

    def test_a_table_is_the_same_in_each_encoding(self):
        table, people = "id;Größe;Währung\r\nä;süß;€\r\n", [{"id": "ä", "Größe": "süß", "Währung": "€"}]
        for encoding in ("utf-8", "utf-16", "windows-1252", "iso-8859-15"):
            self.check(table.encode(encoding), "--encoding", encoding, people=people)
            self.check(gzip.compress(table.encode(encoding)), "--encoding", encoding, people=people)
            for text in (table, json.dumps(people[0], ensure_ascii=False)):
                status, answer = self.node.http("POST", f"/v1/import?encoding={encoding}", text.encode(encoding))
                self.assertEqual((status, answer["applied"], self.node.value("ä")), (200, 1, people[0]))
                self.node.do("delete", "ä")
        # This encoding holds a letter back until it knows that no accent follows.
        self.check("id,name\n1,Hoa".encode("cp1258"), "--encoding", "CP1258", people=[{"id": 1, "name": "Hoa"}])

    def test_characters_and_line_ends_may_lie_across_reads(self):
        for encoding in ("utf-8", "utf-16le", "gb18030"):
            for shift in range(4):
                people = [{"id": 1, "text": "x" * shift + "\U0001f600" * 40_000}]
                self.check(json.dumps(people[0], ensure_ascii=False).encode(encoding), "--encoding", encoding,
                           people=people)
        first = {"id": 1, "text": "x" * (65_535 - len('{"id": 1, "text": ""}'))}
        for end in ("\r", "\r\n"):
            self.check(json.dumps(first) + end + '{"id":2}' + end, people=[first, {"id": 2}])

    def test_a_file_in_another_encoding_is_refused_with_the_option_that_reads_it(self):
        for text in ("id,name\n1,Ann\n2,José\n", '{"id":1}\n{"id":2,"name":"José"}\n', "id\n1\n"):
            for encoding in ("cp1252", "utf-16", "utf-16-le", "utf-16-be"):
                if text.encode(encoding) == text.encode():
                    continue
                self.told(text.encode(encoding), "is not valid UTF-8", "--encoding")
                status, answer = self.node.http("POST", "/v1/import", text.encode(encoding))
                self.assertEqual(status, 400)
                self.assertIn("--encoding", json.dumps(answer))
        self.told(b"id,name\n1,Ann\n2,Jos\xe9\n", "after line 2")
        self.told("id,name\n1,é".encode()[:-1], "is not valid UTF-8")
        self.told(b"id,name\n1,\x81\n", "is not valid cp1252", options=["--encoding", "cp1252"])
        self.told("\ufeffname,id\nZoë,1\n", "marked as UTF-8", options=["--encoding", "cp1252"])
        self.told("name,id\nZoë,1\n".encode("utf-16"), "is not valid cp1252", options=["--encoding", "cp1252"])
        self.told("имя,id\nЗоя,1\n".encode("utf-16le"), "is not valid UTF-8")
        self.assertIn("Zstd", str(self.node.http("POST", "/v1/import?encoding=cp1252", b"\x28\xb5\x2f\xfd,id\n1,2")))
        self.told(LINES, "unknown encoding 'klingon'", options=["--encoding", "klingon"])
        self.assertEqual(self.node.do("keys"), "")
        # Far into a file, the records before the invalid byte stay.
        outcome = self.bring(b"".join(b'{"id":%d}\n' % n for n in range(20_000)) + b'{"id":"\xe9"}\n{"id":"z"}\n')
        self.assertEqual((outcome.returncode, outcome.out), (DATA, "20000 lines imported, 0 skipped\n"))
        self.assertRegex(outcome.err, "--encoding.*after line 20000")

    def test_any_layout_of_json(self):
        as_lines = ",\n".join(json.dumps(one) for one in PEOPLE)
        by_name = {one["id"]: {k: v for k, v in one.items() if k != "id"} for one in PEOPLE}
        for text in (json.dumps(PEOPLE), json.dumps(PEOPLE, indent=2), f"[\n{as_lines}\n]\n",
                     "\n".join(json.dumps(one, indent=4) for one in PEOPLE),
                     json.dumps({"total": 3, "meta": {"a": []}, "people": PEOPLE}),
                     json.dumps({"people": PEOPLE, "next": None}, indent=1),
                     json.dumps({one["id"]: one for one in PEOPLE}), json.dumps(by_name, indent=2)):
            self.check(text)

    def test_a_list_that_is_longer_than_a_record_may_be(self):
        many = [{"id": n, "text": "x" * 1000} for n in range(6000)]
        outcome = self.bring(json.dumps({"version": 1, "rows": many}))
        self.assertEqual((outcome.returncode, outcome.out), (DONE, "6000 lines imported, 0 skipped\n"))
        self.assertEqual(self.node.value("5999"), many[-1])

    def test_tables(self):
        for delimiter in ",;\t|":
            rows = [delimiter.join(PEOPLE[0])] + [delimiter.join(str(v) for v in one.values()) for one in PEOPLE]
            self.check("\r\n".join(rows) + "\r\n")
        text = 'id,text,none,zip,price\n1,"a ""b"", c\nnext line",,00123,12.50\n2,"5",,"7",-1e3\n'
        self.check(text, people=[{"id": 1, "text": 'a "b", c\nnext line', "zip": "00123", "price": 12.5},
                                 {"id": 2, "text": "5", "zip": "7", "price": -1000.0}])
        self.check(text, "--types", "text",
                   people=[{"id": "1", "text": 'a "b", c\nnext line', "zip": "00123", "price": "12.50"},
                           {"id": "2", "text": "5", "zip": "7", "price": "-1e3"}])
        outcome = self.bring("id,a\n1,2\n2,3,4\n3,5\n")
        self.assertEqual((outcome.returncode, outcome.out), (DATA, "2 lines imported, 1 skipped\n"))
        self.assertIn("line 3: invalid_argument: 3 fields, and the first line names 2", outcome.err)

    def test_tables_as_spreadsheets_save_them(self):
        outcome = self.bring("sep=;\r\nid;Preis;Bestand\r\n1E1;3,49;1.200\r\n;;\r\n10;2,00;7\r\n")
        self.assertEqual((outcome.returncode, outcome.out), (DONE, "2 lines imported, 0 skipped\n"))
        self.assertEqual(self.node.value("1E1"), {"id": "1E1", "Preis": "3,49", "Bestand": "1.200"})
        self.assertEqual(self.node.value("10"), {"id": 10, "Preis": "2,00", "Bestand": 7})
        self.bring("sep=\t\nid\tpop\tlat\n20\t1,234\t52.5\n")
        self.assertEqual(self.node.value("20"), {"id": 20, "pop": "1,234", "lat": 52.5})
        outcome = self.bring('id,size\n1,"2 ""\n3"\n4,"5 inches\n6,7\n')
        self.assertEqual(outcome.returncode, DATA)
        self.assertIn("line 4 opens quotes that nothing closes", outcome.err)

    def test_what_other_programs_export(self):
        ada = {"_id": {"$oid": "65a1"}, "born": {"$date": "1815-12-10T00:00:00Z"},
               "visits": {"$numberLong": "9007199254740993"}, "price": {"$numberDecimal": "12.99"}}
        bob = {"_id": {"$oid": "65a2"}, "born": {"$date": {"$numberLong": "-5"}}}
        lines = [json.dumps(ada), json.dumps(bob)]
        self.assertEqual(self.bring("\n".join(lines)).returncode, DONE)
        born = int(datetime.datetime(1815, 12, 10, tzinfo=datetime.timezone.utc).timestamp())
        self.assertEqual(self.node.value("65a1"), {"_id": "65a1", "born": {"time": born * 1000},
                                                   "visits": 9007199254740993, "price": "12.99"})
        self.assertEqual(self.node.value("65a2")["born"], {"time": -5})
        self.assertRegex(self.node.do("get", "65a1"), rf'\nborn +{{"time":{born * 1000}}}\n')
        self.assertEqual(self.node.do("get", "65a2", "--field", "born"), '{"time":-5}')
        for key in ("65a1", "65a2"):
            self.node.do("delete", key)
        self.check('{"index":{"_id":"1"}}\n{"name":"Ada"}\n{"index":{"_id":"2"}}\n{"name":"Bob"}\n',
                   people=[{"id": "1", "name": "Ada"}, {"id": "2", "name": "Bob"}])
        self.check('{"id":3.0,"a":1}\n', people=[{"id": 3, "a": 1}])
        self.told('{"id":{"0":1,"1":2},"name":{"0":"a","1":"b"}}', "pandas", 'orient="records"')

    def test_a_file_that_cannot_be_read_is_named_once_with_the_command_that_converts_it(self):
        path = self.place / "people.jsonl"
        path.write_text(LINES)
        with zipfile.ZipFile(self.place / "f.zip", "w") as archive:
            archive.write(path)
        self.told((self.place / "f.zip").read_bytes(), "a ZIP archive", "unzip -p", name="f.zip")
        for first in ("[Content_Types].xml", "_rels/.rels", "docProps/app.xml", "xl/workbook.xml", "mimetype"):
            with zipfile.ZipFile(self.place / "book", "w") as archive:
                archive.writestr(first, "<?xml")
            self.told((self.place / "book").read_bytes(), "a spreadsheet", "save it as CSV")
        self.told(bytes.fromhex("d0cf11e0a1b11ae1"), "save it as CSV", name="book.xls")
        with tarfile.open(self.place / "f.tar.gz", "w:gz") as archive:
            archive.add(path)
        self.told((self.place / "f.tar.gz").read_bytes(), "a tar archive", "tar xOf", name="f.tar.gz")
        self.told(b"BZh91AY&SY", "bzcat")
        self.told(b"BZh91AY&SY", f"bzcat '{self.place}/my people' | weft import -", name="my people")
        self.assertIn("bzcat /dev/stdin |", self.node.weft("import", "-", stdin=b"BZh91AY&SY").err)
        self.told("just some words\nand more", "neither JSON nor a table", "just some words")
        self.told('{"key":"a","value":1}\n{"key":"b","value":2}\n', "no field 'id'", "--key", "key, value")
        self.told("name,city\na,b\n", "without a column 'id'", "name, city")

    def summary(self, data, *options):
        """What `weft import --json` says, and what POST /v1/import answers to the same text."""
        said = json.loads(self.bring(data, "--json", "--prefix", "file:", *options).out)
        query = "&".join(f"{name[2:].replace('-', '_')}={quote(value)}"
                         for name, value in zip(options[::2], options[1::2]))
        status, answer = self.node.http("POST", f"/v1/import?prefix=http:&{query}", data.encode())
        self.assertEqual(status, 200, answer)
        self.assertEqual({**{name: [] if name == "text_columns" else 0 for name in said}, **answer}, said)
        here, there = (self.node.do("export", prefix).replace(prefix, "") for prefix in ("file:", "http:"))
        self.assertEqual(here, there)
        return said

    def test_several_fields_make_a_key(self):
        rows = [{"trip": trip, "stop": stop, "at": f"{trip}{stop}"} for trip in ("n", "s") for stop in (1, 2)]
        table = "Trip,stop,at\n" + "".join(f"{one['trip']},{one['stop']},{one['at']}\n" for one in rows)
        for text in (table, json.dumps(rows), json.dumps({"rows": rows}, indent=1), "\n".join(map(json.dumps, rows))):
            for options in (["--key", "trip,stop"], ["--key", "trip", "--key", "stop"]):
                self.assertEqual(self.bring(text, *options).out, "4 lines imported, 0 skipped\n")
                self.assertEqual([self.node.value(key) for key in ("n:1", "n:2", "s:1", "s:2")], rows)
                self.node.do("delete", "n:1")
        self.told(table, "no column 'time' for the key", options=["--key", "trip,time"])
        self.bring('"a,b",a,b\nwhole,1,2\n', "--key", "a,b")
        self.assertEqual(self.node.value("whole"), {"a,b": "whole", "a": 1, "b": 2})

    def test_a_table_may_consist_of_its_key(self):
        self.bring("user,group\n1,10\n", "--key", "user,group")
        self.assertEqual(self.node.value("1:10"), {"user": 1, "group": 10})

    def test_the_records_and_their_key_are_found_in_any_layout(self):
        for text, keys in [('{"_id":1,"r":[\n{"id":4},\n{"id":5}\n]}', "1"),
                           ('{"rows":[\n{"id":4},\n{"id":5}\n]}', "4\n5"),
                           ('{"docs":[{"_id":4},{"_id":5}]}', "4\n5"),
                           ('[{"_id":"a"},{"_id":"b","id":5}]', "5"),
                           (json.dumps([{"_id": "a", "long": "x" * 300_000, "id": 4}], indent=1), "4"),
                           ('{"id":1,"n":"An\n{"id":1,"n":"Ann"}\n', "1")]:
            self.bring(text)
            self.assertEqual(self.node.do("keys"), keys, text[:40])
            for key in keys.split():
                self.node.do("delete", key)

    def test_the_fractions_of_mongodb_are_kept(self):
        self.bring('{"id":1,"price":{"$numberDouble":"19.99"},"at":{"$date":"1970-01-01T00:00:06.789Z"}}')
        self.assertEqual(self.node.value("1"), {"id": 1, "price": 19.99, "at": {"time": 6789}})

    def test_the_arrays_of_mongodb_hold_plain_values(self):
        record = {"_id": {"$oid": "a1"}, "to": [{"$oid": "b2"}], "at": [{"$date": {"$numberLong": "5"}}],
                  "odd": ['{"$oid":"c"}']}
        plain = {"_id": "a1", "to": ["b2"], "at": [{"time": 5}], "odd": ['{"$oid":"c"}']}
        for form in ("value", "list", "set"):
            for text in (json.dumps(record), json.dumps(record, indent=2), json.dumps([record])):
                self.assertEqual(self.bring(text, "--arrays", form).out, "1 line imported, 0 skipped\n")
                self.assertEqual(self.node.value("a1"), plain)
                self.node.do("delete", "a1")
        self.bring('{"_id":7,"rows":[{"n":{"$numberInt":"2"},"x":1.50,"in":[[{"$numberDecimal":"1.10"}]]}]}')
        self.assertIn('[{"n":2,"x":1.50,"in":[["1.10"]]}]', self.node.do("export", "7"))

    def test_records_with_one_key_are_mixed_only_in_a_log_of_changes(self):
        text = "city,name,phone\nRome,Ada,111\nRome,Bob,\nOslo,Cid,333\nOslo,Cid,333\n"
        self.told(text, "line 3", "'Rome'", "--repeated merge", options=["--key", "city"])
        self.assertEqual(self.node.value("Rome"), {"city": "Rome", "name": "Ada", "phone": 111})
        said = self.summary(text, "--key", "city")
        self.assertEqual((said["applied"], said["skipped"], said["keys_repeated"]), (3, 1, 2))
        outcome = self.bring(text, "--key", "city", "--repeated", "merge")
        self.assertEqual((outcome.returncode, outcome.out, outcome.err), (DONE, "4 lines imported, 0 skipped\n", ""))
        self.assertEqual(self.node.value("Rome"), {"city": "Rome", "name": "Bob", "phone": 111})
        lines = "".join(f'{{"id":{n % 5000},"n":{n}}}\n' for n in range(5001))  # in several batches
        self.assertEqual(self.bring(lines).out, "5000 lines imported, 1 skipped\n")
        self.assertEqual(self.node.value("0"), {"id": 0, "n": 0})
        said = self.summary('{"id":7}\n{"id":"7","a":1}\n{"id":7.0,"b":1}\n')
        self.assertEqual((said["applied"], said["skipped"]), (1, 2))
        self.bring(json.dumps({"id": "long", **{f"f{n}": "x" * 1000 for n in range(2000)}}))
        exported = self.node.do("export", "long")
        self.assertGreater(len(exported.split("\n")), 1)
        self.assertEqual(self.bring(exported).err, "")

    def test_columns_that_look_like_numbers_are_told_with_the_option_that_reads_them(self):
        text = 'id,name,paid,"the total",zip\na,Ada,$12,"1.234,50",00123\nb,Bob,"$1,200.5","-7,00",10115\n'
        outcome = self.bring(text)
        self.assertEqual((outcome.returncode, outcome.out), (DONE, "2 lines imported, 0 skipped\n"))
        self.assertIn("paid ('$12'), the total ('1.234,50')", outcome.err)
        options = ("--numbers", "paid", "--comma-numbers", "the total")
        self.assertIn("--numbers paid --comma-numbers 'the total'", outcome.err)
        self.assertEqual(self.node.value("a")["paid"], "$12")
        outcome = self.bring(text, *options)
        self.assertEqual(outcome.returncode, DONE)
        self.assertRegex(outcome.err, r"(?s)'paid' has numbers here.*'the total' has numbers here")
        self.assertRegex(self.bring(text, *options).err, r"^[^\n]*all of column zip is text[^\n]*\n$")
        self.assertEqual(self.node.value("a"),
                         {"id": "a", "name": "Ada", "paid": 12, "the total": 1234.5, "zip": "00123"})
        self.assertEqual(self.node.value("b"),
                         {"id": "b", "name": "Bob", "paid": 1200.5, "the total": -7.0, "zip": "10115"})
        self.assertEqual([one["option"] for one in self.summary(text)["text_columns"]], ["numbers", "comma_numbers"])
        self.told(text, "has no column 'price' of numbers", "paid, the total", options=("--numbers", "price"))

    def test_numbers_in_quotes_are_told_where_all_stands_in_quotes(self):
        self.assertIn("--numbers n,m", self.bring('"id","n","m","name"\n"1","12","-5.5","Ada"\n').err)
        self.assertEqual(self.bring('id,n,name\n1,"12",Ada\n', "--prefix", "other:").err, "")
        self.assertEqual(self.bring('"id","n"\n"1","12"\n', "--types", "text").err, "")
        self.bring('"id","n","m"\n"1","12","-5.5"\n', "--numbers", "n,m")
        self.assertEqual(self.node.value("1"), {"id": "1", "n": 12, "m": -5.5, "name": "Ada"})

    def test_a_number_is_read_as_people_write_it(self):
        for text, number in {"1,234": 1234, "$1,234.50": 1234.5, "€ 12": 12, "12 EUR": 12, "(5)": -5, "5-": -5,
                             "−5": -5, "-$5": -5,
                             "1 234 567.8": 1234567.8, "1\u202f234": 1234, "1'234": 1234, "12": 12, "1e3": 1000.0,
                             "007": "007", "+49": "+49", "1,23,4": "1,23,4", "1.2.3": "1.2.3", "--5": "--5",
                             "n/a": "n/a", "3,49": "3,49", "1234567890123456789": 1234567890123456789}.items():
            self.bring(f'id;n\n1;"{text}"\n', "--numbers", "n")
            self.assertEqual(self.node.value("1")["n"], number, text)

    def test_a_code_is_not_read_as_a_power(self):
        outcome = self.bring("id,article,weight\n1,10001,1e-05\n2,12E45,1.5E3\n")
        self.assertIn("column article is text, because it has cells such as '12E45'", outcome.err)
        self.assertEqual(self.node.value("2"), {"id": 2, "article": "12E45", "weight": 1500.0})
        self.assertEqual(self.node.value("1")["weight"], 1e-05)

    def test_fences_of_markdown_are_no_records(self):
        table = "id,name,city,age,active\n" + "".join(",".join(map(str, one.values())) + "\n" for one in PEOPLE)
        for language, text in (("csv", table), ("", table), ("json", LINES), ("json", json.dumps(PEOPLE, indent=1))):
            for line_end in ("\n", "\r\n"):
                self.check(f"```{language}\n{text.strip()}\n```\n".replace("\n", line_end))
        rows = [f"| {row.replace(',', ' | ')} |" for row in table.splitlines()]
        self.check("\n".join([rows[0], "|---|:--|---|--:|---|", *rows[1:]]))
        self.assertIn("line 5 has only one cell", self.bring(table + "That is all\n").err)

    def test_a_first_line_that_is_too_long_is_told_like_others(self):
        big, small = '{"id":1,"a":"' + "x" * (5 << 20) + '"}\n', '{"id":2,"a":3}\n'
        wide = '{"id":1,' + ",".join(f'"f{i}":"{"y" * 1000}"' for i in range(5000)) + "}\n"
        for text, imported, line in ((big + small, "1 line", 1), (small + big, "1 line", 2), (big, "0 lines", 1),
                                     (wide + small + "x\n", "1 line", 1)):
            outcome = self.bring(text)
            self.assertEqual(outcome.returncode, DATA)
            self.assertTrue(outcome.out.startswith(f"{imported} imported, "), outcome.out)
            self.assertIn(f"line {line}: over_limit: longer than 4 MiB", outcome.err)
        by_name = {f"k{n}": {"text": "x" * 1000} for n in range(5000)}  # one line, but no record
        self.assertEqual(self.bring(json.dumps(by_name)).out, "5000 lines imported, 0 skipped\n")

    def test_the_header_is_found_as_people_write_it(self):
        ada = {"id": 1, "name": "Ada"}
        for text in ("ID,name\n1,Ada\n", "  id , name \n 1 , Ada\n   \n , \n", "id, name\n1, \"Ada\"\n",
                     "Customers 2024\n\nid,name\n1,Ada\n", "Customers,,,\n,,,\nId,name,,\n1,Ada,,\n",
                     "# from: x\n# at: y\nname;ID\nAda;1\n", "sep=|\nid|name\n1|Ada\n"):
            self.check(text, people=[ada])
        self.check('"name; first",id\nAda,1\n', people=[{"id": 1, "name; first": "Ada"}])
        self.check('"a;b;c;d",id,"e;f;g"\n1,2,3\n', people=[{"a;b;c;d": 1, "id": 2, "e;f;g": 3}])
        self.check("id\n1\n2\n", people=[{"id": 1}, {"id": 2}])
        self.check("id,name\n\u00a0\n1,Ada\n\u00a0 \u00a0,\u00a0\n", people=[ada])
        self.check(",id\n5,1\n", people=[{"column 1": 5, "id": 1}])
        self.bring("_ID,a\n8,2\n")
        self.bring("NR,a\n9,2\n", "--key", "nr")
        self.assertEqual((self.node.value("8"), self.node.value("9")), ({"_id": 8, "a": 2}, {"nr": 9, "a": 2}))
        # A value is no header.
        self.told("city,state\nBoise,ID\nAustin,TX\n", "without a column 'id'", "of city, state")
        self.told("Exported,2026-12-01\n\nid,name\n1,Ada\n", "Line 3 has a cell 'id'", "tail -n +3")
        self.told("id,phone,phone \n1,2,3\n4,5,6\n", "has two columns 'phone'")
        self.told('{"id":1,"a":1,"a":2}\n', "the field 'a' is there twice in one object")

    def test_numbers_that_python_writes(self):
        line = json.dumps({"id": 1, "a": float("nan"), "b": [1, float("-inf")], "c": {"d": float("inf")}, "e": "NaN"})
        self.assertEqual(self.summary(line + "\n" + line.replace("1", "2", 1))["applied"], 2)
        self.assertEqual(self.node.value("file:1"), {"id": 1, "a": {"real": "nan"}, "b": [1, {"real": "-inf"}],
                                                     "c": {"d": {"real": "inf"}}, "e": "NaN"})
        self.assertEqual(self.node.type("file:1"), "map")
        self.bring('{"id":3,"x":[NaN,1.5]}', "--arrays", "set")
        self.assertCountEqual(map(str, self.node.value("3")["x"]), ["{'real': 'nan'}", "1.5"])
        self.summary("id,x,name\n1,nan,Nan\n2,-inf,Ada\n")
        self.assertEqual(self.node.value("file:1")["x"], {"real": "nan"})
        self.assertEqual(self.node.value("file:1")["name"], "Nan")

    def test_a_field_of_another_kind_is_written_over_and_counted(self):
        old = '{"id":1,"boss":null,"at":"Oslo","tags":[1],"in":{"a":1},"n":1}\n'
        new = '{"id":1,"boss":{"name":"Ada"},"at":{"city":"Oslo"},"tags":{"x":1},"in":null,"n":[1]}\n'
        self.bring(old)
        outcome = self.bring(new)
        self.assertEqual((outcome.returncode, outcome.out, outcome.err),
                         (DONE, "1 line imported, 0 skipped, 5 fields of another kind written over\n", ""))
        self.assertEqual(self.node.value("1"), json.loads(new))
        self.assertEqual(self.node.http("GET", "/v1/conflicts?all=true")[1]["conflicts"], [])
        self.assertEqual(self.bring(old).returncode, DONE)
        self.assertEqual(self.node.value("1"), json.loads(old))
        self.assertEqual(self.summary(old + new, "--repeated", "merge")["fields_replaced"], 5)
        for form in ("value", "set", "list"):
            self.bring('{"id":2,"x":null}')
            self.assertIn("1 field of another kind", self.bring('{"id":2,"x":["a"]}', "--arrays", form).out)
            self.assertIn("1 field of another kind", self.bring('{"id":2,"x":5}').out)
            self.assertEqual(self.node.value("2")["x"], 5)
        # What others count is no business of a file.
        self.node.ops({"op": "incr", "key": "2", "field": "visits"})
        outcome = self.bring('{"id":2,"visits":{"a":1},"y":1}')
        self.assertEqual((outcome.returncode, outcome.out), (DATA, "1 line imported, 0 skipped, 1 field left out\n"))

    def test_the_same_file_again_changes_nothing(self):
        text = '{"id":1,"a":null,"b":{"c":{"d":1.5}},"e":[1,2],"f":{}}\n{"id":2,"a":"x"}\n'
        for options in ((), ("--arrays", "set"), ("--arrays", "list")):
            self.bring(text, "--prefix", "/".join(options), *options)
            before = self.node.status()
            self.assertEqual(self.bring(text, "--prefix", "/".join(options), *options).out,
                             "2 lines imported, 0 skipped\n")
            after = self.node.status()
            self.assertEqual((after["digest"], after["version_vector"]), (before["digest"], before["version_vector"]))
        self.node.do("put", "1", "a", "edited")
        self.bring(text)
        self.assertEqual(self.node.value("1")["a"], None)

    def test_a_request_takes_what_a_file_may_hold(self):
        for text in (json.dumps(PEOPLE, indent=2), json.dumps({"people": PEOPLE}), LINES, "\ufeff" + LINES,
                     "id;name\n1;Ada\n1;Ada;2\n"):
            self.assertGreaterEqual(self.summary(text)["applied"], 1)
        status, answer = self.node.http("POST", "/v1/import", "name,city\na,b\n")
        self.assertEqual((status, answer["error"]["code"]), (400, "invalid_argument"))
        self.assertIn("without a column 'id'", answer["error"]["detail"])
        wide = [["id", *(f"{n:0>1000}" for n in range(1000))], *([n] * 1001 for n in range(100))]
        wide = "\n".join(",".join(map(str, row)) for row in wide)
        status, answer = self.node.http("POST", "/v1/import?prefix=wide:", wide)  # 100 MB as JSON lines
        self.assertEqual((status, answer["error"]["code"]), (400, "over_limit"), answer)
        self.assertEqual(self.node.do("keys", "wide:", "--count"), "0")

    def test_one_field_that_does_not_fit_leaves_the_others(self):
        self.node.do("add", "--type", "set<int>", "other", "1")
        outcome = self.bring('{"id":"a","x":1,"":2,"y":3}\n{"id":"b","x":1}\n')
        self.assertEqual((outcome.returncode, outcome.out), (DATA, "2 lines imported, 0 skipped, 1 field left out\n"))
        self.assertIn("line 1: ", outcome.err)
        self.assertIn("the other fields are imported", outcome.err)
        self.assertEqual(self.node.value("a"), {"id": "a", "x": 1, "y": 3})

    def test_packed_files_with_padding(self):
        packed = gzip.compress(LINES.encode())
        self.check(packed + b"\0" * 512)
        self.check(gzip.compress(LINES.encode("utf-16")), "--encoding", "UTF-16")


if __name__ == "__main__":
    main()
