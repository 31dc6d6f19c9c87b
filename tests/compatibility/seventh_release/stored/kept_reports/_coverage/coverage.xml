<?xml version="1.0" encoding="utf-8"?>
<coverage line-rate="0.965517" branch-rate="0.785714" complexity="0" lines-covered="56" lines-valid="58" branches-covered="11" branches-valid="14" version="planc" timestamp="0">
<sources>
<source>/project</source>
</sources>
<packages>
<package line-rate="0.965517" branch-rate="0.785714" complexity="0" name="plans/starter/systems">
<classes>
<class line-rate="0.965517" branch-rate="0.785714" complexity="0" name="register.py" filename="plans/starter/systems/register.py">
<methods />
<lines>
<line number="8" hits="1" />
<line number="9" hits="1" />
<line number="10" hits="1" />
<line number="11" hits="1" />
<line number="14" hits="1" />
<line number="15" hits="1" />
<line number="16" hits="1" />
<line number="17" hits="1" />
<line number="18" hits="1" />
<line number="19" hits="1" />
<line number="20" hits="1" />
<line number="21" hits="1" />
<line number="23" hits="1" />
<line number="24" hits="1" />
<line number="25" hits="1" />
<line number="26" hits="1" />
<line number="28" hits="1" />
<line number="29" hits="1" />
<line number="30" hits="1" />
<line number="31" hits="1" branch="true" condition-coverage="50% (1/2)" />
<line number="32" hits="0" />
<line number="33" hits="1" />
<line number="34" hits="1" />
<line number="35" hits="1" />
<line number="36" hits="1" />
<line number="37" hits="1" />
<line number="38" hits="1" />
<line number="40" hits="1" />
<line number="41" hits="1" branch="true" condition-coverage="100% (2/2)" />
<line number="42" hits="1" />
<line number="43" hits="1" />
<line number="44" hits="1" branch="true" condition-coverage="100% (2/2)" />
<line number="45" hits="1" />
<line number="46" hits="1" branch="true" condition-coverage="50% (1/2)" />
<line number="47" hits="1" />
<line number="48" hits="1" />
<line number="49" hits="0" />
<line number="51" hits="1" />
<line number="53" hits="1" />
<line number="54" hits="1" branch="true" condition-coverage="50% (1/2)" />
<line number="55" hits="1" />
<line number="56" hits="1" />
<line number="57" hits="1" />
<line number="58" hits="1" />
<line number="59" hits="1" />
<line number="64" hits="1" />
<line number="65" hits="1" />
<line number="66" hits="1" />
<line number="68" hits="1" />
<line number="71" hits="1" />
<line number="72" hits="1" branch="true" condition-coverage="100% (2/2)" />
<line number="73" hits="1" branch="true" condition-coverage="100% (2/2)" />
<line number="74" hits="1" />
<line number="75" hits="1" />
<line number="78" hits="1" />
<line number="80" hits="1" />
<line number="81" hits="1" />
<line number="82" hits="1" />
</lines>
</class>
</classes>
</package>
</packages>
</coverage>
